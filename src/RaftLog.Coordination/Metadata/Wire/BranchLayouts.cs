using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

[WireRecord("0", Flexible = "0+", RecordType = 72)]
internal sealed partial class BranchesLayout
{
    public partial List<Row> Rows { get; set; }

    internal static BranchesLayout Of(BranchesRecord record) =>
        new() { Rows = [.. record.Rows.Select(static row => RowOf(row.Group, row.Branch))] };

    internal BranchesRecord ToRecord() =>
        new([.. Rows.Select(static row => (new RaftGroupId(row.TopicId, row.Partition), BranchOf(row)))]);

    private static Row RowOf(RaftGroupId group, Branch branch) =>
        new()
        {
            TopicId = group.TopicId,
            Partition = group.Partition,
            Id = branch.Id,
            Start = branch.Start,
            Points =
            [
                .. branch.Points.Select(static each => new Point { Branch = each.Branch, SharedEnd = each.SharedEnd }),
            ],
            UnknownSharedEnd = branch.UnknownSharedEnd,
            TailEpoch = branch.Tail?.LeaderEpoch ?? 0,
            TailEnd = branch.Tail?.End ?? 0,
        };

    private static Branch BranchOf(Row row) =>
        new(
            row.Id,
            row.Start,
            [.. row.Points.Select(static each => new BranchPoint(each.Branch, each.SharedEnd))],
            row.UnknownSharedEnd
        )
        {
            Tail = row.TailEnd > 0 ? (row.TailEpoch, row.TailEnd) : null,
        };

    internal sealed partial class Row
    {
        public partial Guid TopicId { get; set; }

        public partial int Partition { get; set; }

        public partial Guid Id { get; set; }

        public partial long Start { get; set; }

        public partial List<Point> Points { get; set; }

        public partial long UnknownSharedEnd { get; set; }

        [Field("0+", Tag = 0)]
        public partial int TailEpoch { get; set; }

        [Field("0+", Tag = 1)]
        public partial long TailEnd { get; set; }
    }

    internal sealed partial class Point
    {
        public partial Guid Branch { get; set; }

        public partial long SharedEnd { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 73)]
internal sealed partial class RecoveryLayout
{
    public partial Guid Id { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 88)]
internal sealed partial class SchemaIdLayout
{
    public partial int Id { get; set; }

    public partial Guid Uuid { get; set; }

    public partial Guid Layout { get; set; }

    public partial string History { get; set; }

    internal static SchemaIdLayout Of(RecentSchemaId assigned) =>
        new()
        {
            Id = assigned.Id,
            Uuid = assigned.Uuid,
            Layout = assigned.Layout,
            History = assigned.History,
        };

    internal SchemaIdRecord ToRecord() => new(new RecentSchemaId(Id, Uuid, Layout, History));
}

[WireRecord("0", Flexible = "0+", RecordType = 96)]
internal sealed partial class TopicRecoveryLayout
{
    public partial Guid TopicId { get; set; }

    public partial long AtMs { get; set; }

    internal TopicRecoveryRecord ToRecord() => new(TopicId, AtMs);
}

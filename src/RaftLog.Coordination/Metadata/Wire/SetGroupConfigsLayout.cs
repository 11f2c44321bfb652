using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

[WireRecord("0", Flexible = "0+", RecordType = 48)]
internal sealed partial class SetGroupConfigsLayout
{
    public partial string GroupId { get; set; }

    public partial List<ConfigRow> Changes { get; set; }

    internal static SetGroupConfigsLayout Of(SetGroupConfigsRecord record) =>
        new()
        {
            GroupId = record.GroupId,
            Changes = [.. record.Changes.Select(static c => new ConfigRow { Name = c.Name, Value = c.Value })],
        };

    internal SetGroupConfigsRecord ToRecord() =>
        new(GroupId, [.. Changes.Select(static row => new ConfigChange(row.Name, row.Value))]);

    internal sealed partial class ConfigRow
    {
        public partial string Name { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Value { get; set; }
    }
}

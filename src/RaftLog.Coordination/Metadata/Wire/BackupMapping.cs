using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>Converts the backup record to and from its wire layout.</summary>
internal static class BackupMapping
{
    public static BackupLayout ToLayout(BackupImage backup) =>
        new()
        {
            Id = backup.Id,
            RestoredFrom = backup.RestoredFrom,
            Plan = backup.Plan,
            RestoredTopics = [.. backup.RestoredTopics],
            TakenOver = [.. backup.TakenOver],
        };

    public static BackupRecord FromLayout(BackupLayout layout) =>
        new(
            new BackupImage(layout.Id)
            {
                RestoredFrom = layout.RestoredFrom,
                Plan = layout.Plan,
                RestoredTopics = [.. layout.RestoredTopics],
                TakenOver = [.. layout.TakenOver],
            }
        );
}

[WireRecord("0", Flexible = "0+", RecordType = 56)]
internal sealed partial class BackupLayout
{
    [Field("0+")]
    public partial string Id { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? RestoredFrom { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? Plan { get; set; }

    [Field("0+")]
    public partial List<Guid> RestoredTopics { get; set; }

    [Field("0+")]
    public partial List<string> TakenOver { get; set; }
}

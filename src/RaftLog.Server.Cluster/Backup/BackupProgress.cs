using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// What the leaders had uploaded when the controller last asked. Manifests cannot tell an idle partition from one whose
/// uploads had stopped, and cannot show that a later manifest is missing.
/// </summary>
/// <param name="TimeMs">The time of the question, by the slowest clock.</param>
/// <param name="IntervalMs">The cluster's upload interval.</param>
/// <param name="Partitions">All partitions that existed at that time.</param>
internal sealed record BackupProgress(
    long TimeMs,
    long IntervalMs,
    IReadOnlyDictionary<RaftGroupId, BackupProgress.Item> Partitions
)
{
    internal static BackupProgress Read(BinaryReader reader) =>
        new(
            reader.ReadNumber(),
            reader.ReadNumber(),
            reader
                .ReadList(() =>
                    KeyValuePair.Create(reader.ReadGroup(), new Item(reader.ReadNumber(), reader.ReadNumber()))
                )
                .ToDictionary()
        );

    internal void Write(BinaryWriter writer)
    {
        writer.WriteNumbers(TimeMs, IntervalMs);
        writer.WriteList(Partitions, each =>
        {
            writer.WriteGroup(each.Key);
            writer.WriteNumbers(each.Value.EndOffset, each.Value.CompleteMs);
        });
    }

    /// <summary>A partition that did not exist yet had no records to upload.</summary>
    internal Item Of(RaftGroupId group) => Partitions.GetValueOrDefault(group, new Item(0, TimeMs));

    /// <summary>True if each partition has either the same state, or still nothing to upload.</summary>
    internal bool IsIdleSince(BackupProgress earlier) =>
        Partitions.All(each =>
            earlier.Of(each.Key) is var known
            && (
                known == each.Value
                || (known.CompleteMs == earlier.TimeMs && each.Value == known with { CompleteMs = TimeMs })
            )
        );

    /// <param name="EndOffset">The exclusive end of the records in the newest manifest.</param>
    /// <param name="CompleteMs">
    /// That manifest has every record that was committed before this time; 0 if unknown.
    /// </param>
    internal readonly record struct Item(long EndOffset, long CompleteMs);
}

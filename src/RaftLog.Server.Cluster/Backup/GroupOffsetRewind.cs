using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>A group's position that a restore moves.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="From">The position in the backup.</param>
/// <param name="To">The position after the restore.</param>
/// <param name="Reason">The cause, as a sentence.</param>
internal sealed record GroupRewind(string Group, string Topic, int Partition, long From, long To, string Reason);

/// <summary>The effect of a cluster's restore on one committed offset.</summary>
/// <param name="Change">Null if the position stays.</param>
/// <param name="Record">The record to append; null if the coordinator needs only the partition's branch.</param>
internal readonly record struct OffsetRewind(GroupRewind? Change, OffsetRecord? Record);

/// <summary>Moves back the offsets that are ahead of their output in a cluster's backup (ADR 0044).</summary>
internal static class GroupOffsetRewind
{
    /// <param name="branches">The topic ids and new branches of the restored partitions.</param>
    internal static IEnumerable<OffsetRewind> Plan(
        CommitHistory history,
        IReadOnlyDictionary<(string Topic, int Partition), (Guid TopicId, Branch Branch)> branches
    )
    {
        foreach (var (record, last, earlier) in history.ListOffsets(followsSeeks: true))
        {
            // An offset without a position only names a branch.
            var safe = earlier is { Position: >= 0 } ? earlier : null;
            if (!branches.TryGetValue((record.Topic, record.Partition), out var restored))
                continue;
            var (topicId, branch) = restored;
            var resolved = branch.Resolve(last.Branch, last.Position);

            // Without an earlier commit, deleting the offset would let auto.offset.reset skip the input.
            var position = Math.Min(resolved, safe is null ? branch.Start : branch.Resolve(safe.Branch, safe.Position));

            // A redrive's metadata lists more finished letters above its offset.
            var isRewound =
                position < resolved
                || (
                    !ReferenceEquals(last, safe)
                    && FinishedLetters.ListsOffsetsFrom(last.Position, last.Position, last.Metadata)
                );
            var wanted = (safe ?? last).Position;

            // The offset keeps its branch, so that the coordinator removes the lost cluster's members.
            var moved = last with
            {
                Position = position,
                LeaderEpoch = -1,
                Metadata = FinishedLetters.RewindMetadata(safe?.Metadata ?? ""),
            };
            var change = new GroupRewind(
                record.GroupId,
                record.Topic,
                record.Partition,
                last.Position,
                position,
                Reason()
            );
            yield return new(
                isRewound || position != last.Position || wanted < position ? change : null,
                isRewound ? record with { Committed = moved } : null
            );

            string Reason() =>
                last.TopicId != topicId && !branch.Knows(last.Branch)
                    ? "The topic was created again, and the offset belongs to another topic id."
                : wanted < position
                    ? $"The output of offsets {wanted} to {position - 1} may be missing, but they were trimmed, and cannot be processed again."
                : !isRewound ? "The later records are not in the backup."
                : ShareConfigs.IsRedriveGroup(record.GroupId) ? "The records of its last redrive may be missing."
                : "The output of its last commits may be missing.";
        }
    }
}

using RaftLog.Replication.Replicas;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that a replica's high watermark never decreases or exceeds the committed end offset. A serving leader's high
/// watermark must be at least that of any leader of the same or an earlier term.
/// </summary>
internal sealed class HighWatermarkNeverRetreats
{
    private readonly Dictionary<RaftGroupId, (Term Term, Offset Shown)> _shown = [];

    internal void Forget(RaftGroupId group) => _shown.Remove(group);

    internal void Seen(Node node, RaftReplica group, Offset before, Offset committedEnd)
    {
        var current = group.Log.HighWatermark;
        if (current < before)
            throw new ViolationException(
                nameof(HighWatermarkNeverRetreats),
                $"node {node.Id} {group.Id}: {current} after {before}"
            );
        if (
            current > Offset.Max(committedEnd, group.Store.FirstOffset)
            && !node.IsCorruptionExpected[group.Id.Partition]
        )
            throw new ViolationException(
                "OnlyCommittedIsShown",
                $"node {node.Id} {group.Id} shows {current}, committed is up to {committedEnd}"
            );
        if (!group.Log.CanServe)
            return;
        var term = group.Node.Term;
        if (_shown.TryGetValue(group.Id, out var shown))
        {
            if (shown.Term > term)
                return;
            if (current < shown.Shown)
                throw new ViolationException(
                    nameof(HighWatermarkNeverRetreats),
                    $"leader {node.Id} {group.Id} of term {term} shows {current}, {shown.Shown} was shown in term {shown.Term}"
                );
            if (shown == (term, current))
                return;
        }

        _shown[group.Id] = (term, current);
    }
}

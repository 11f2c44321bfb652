using RaftLog.Storage.Log;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Replicas that have caught up hold the same entries. Each compacts in its own time, so what is left of batches is
/// compared with what was committed.
/// </summary>
internal static class ReplicasAreByteEqual
{
    /// <summary>
    /// Compares sound replicas with the one of them that goes back furthest, which is read whole by that. Not with the
    /// leader: a bit may have flipped in its log too, where nobody has had to read since.
    /// </summary>
    internal static void Check(List<Node> members, int group, CommittedPrefixesAgree committed)
    {
        if (members.MinBy(node => node.Partitions[group].Replica.Store.FirstIndex.Value) is not { } longest)
            return;
        foreach (var node in members)
        {
            RequireEqual(node, node.Partitions[group].Replica.Store, longest.Partitions[group].Replica.Store);
            committed.CheckCompacted(node, node.Partitions[group]);
        }
    }

    private static void RequireEqual(Node node, PartitionLog own, PartitionLog other)
    {
        var next = LogIndex.Max(own.FirstIndex, other.FirstIndex);
        while (next <= own.LastIndex)
        {
            using var mine = new EntryLease();
            using var theirs = new EntryLease();
            own.ReadEntries(next, next, 1, mine);
            other.ReadEntries(next, next, 1, theirs);
            var (a, b) = (mine.Entries[0], theirs.Entries[0]);
            if (!Agree(a, b, own.Options.IsCompacted))
                throw new ViolationException(nameof(ReplicasAreByteEqual), $"node {node.Id} {own.Group} index {next}");
            next = LogIndex.Min(a.LastIndex, b.LastIndex) + 1;
        }
    }

    private static bool Agree(in LogEntry a, in LogEntry b, bool isCompacted)
    {
        if (isCompacted && (a.Kind == EntryKind.Gap || b.Kind == EntryKind.Gap))
            return a.Term == b.Term && (a.LastIndex != b.LastIndex || a.EndOffset == b.EndOffset);
        return a with { Payload = null } == b with { Payload = null }
            && ((isCompacted && a.Kind == EntryKind.Data) || a.PayloadSpan.SequenceEqual(b.PayloadSpan));
    }
}

using RaftLog.Storage.Log;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that caught-up replicas have identical entries. Replicas compact independently, so compacted batches are
/// compared with the committed originals instead.
/// </summary>
internal static class ReplicasAreByteEqual
{
    /// <summary>
    /// Compares intact replicas with the one that has the lowest first index, which also reads that log in full. The
    /// leader is not the reference, because its log may have an undetected bit flip.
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

using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// The last phase of a run: every replica of a group gets a corrupt batch, each a different one, and all have to heal
/// (ADR 0029).
/// </summary>
internal sealed class CorruptionHeals(World world, List<Node> nodes, Clients clients, LostMembers lost, Faults faults)
{
    private const int RepairMaxMs = 20_000;

    /// <param name="histories">The committed entries of each group.</param>
    /// <param name="kill">Kills a node, and starts it again later.</param>
    /// <param name="runUntil">Runs until a condition holds or a timeout in ms expires; false on timeout.</param>
    /// <param name="converge">Null once the cluster has recovered; otherwise the reason.</param>
    internal void Check(
        List<CommittedPrefixesAgree> histories,
        Action<Node> kill,
        Func<int, Func<bool>, bool> runUntil,
        Func<long, string?> converge
    )
    {
        var struck = histories
            .Select((_, group) => (Group: group, Replicas: IntactReplicas(group)))
            .Where(static each => each.Replicas.Count > 1)
            .ToList();
        if (struck.Count == 0)
            return;
        foreach (var (group, replicas) in struck)
            FlipOneBatchEach(group, replicas);

        // A restart replays across the corruption, or interrupts a repair.
        foreach (var node in nodes.Where(_ => world.Random.Chance(0.3)).ToList())
        {
            world.At(World.Ms(world.Random.Next(400)), () =>
            {
                if (node.IsUp)
                    kill(node);
            });
        }

        var restarted = world.Now + World.Ms(400);
        var problem = "";
        if (
            !runUntil(RepairMaxMs, () =>
                (
                    problem = string.Concat(
                        struck.SelectMany(each => each.Replicas.Select(node => Scrub(node, each.Group)))
                    )
                ).Length == 0
                && world.Now > restarted
            )
        )
            throw new ViolationException(nameof(CorruptionHeals), problem);
        if (converge(world.Now) is { } difference)
            throw new ViolationException(nameof(CorruptionHeals), difference);
        foreach (var (group, replicas) in struck)
            ReplicasAreByteEqual.Check(replicas, group, histories[group]);
        world.Statistics.Sometimes("every replica corrupt and repaired");
    }

    /// <summary>
    /// The members of a group that hold records; none if an earlier fault may have left one of them corrupt.
    /// </summary>
    private List<Node> IntactReplicas(int group)
    {
        if (clients.Leader(group) is not { } leader)
            return [];
        var members = leader
            .Partitions[group]
            .Replica.Node.Configuration.AllMembers()
            .Where(static member => !member.IsWitness)
            .ToList();
        var intact = nodes.FindAll(node =>
            members.Contains(node.Member) && !node.IsCorruptionExpected[group] && !lost.IsLost(group, node.Member)
        );
        return intact.Count == members.Count ? intact : [];
    }

    private void FlipOneBatchEach(int group, List<Node> replicas)
    {
        var first = replicas.Max(node => node.Partitions[group].Replica.Store.FirstIndex);
        var taken = new HashSet<LogIndex>();
        foreach (var node in replicas)
        {
            var log = node.Partitions[group].Replica.Store;
            var segments = Array.FindAll(log.SegmentBoundaries, segment => segment.FirstIndex >= first);
            if (segments.Length == 0)
                continue;
            var path =
                $"{log.Directory}/{SegmentNames.Of(segments[^Math.Min(segments.Length, 1 + world.Random.Next(3))].FirstIndex, SegmentNames.LogSuffix)}";
            if (
                !node.Disk.FileExists(path)
                || faults.Flushed(node.Disk, path, provenUpTo: null) is not { Kind: EntryKind.Data } entry
                || !taken.Add(entry.LastIndex)
            )
                continue;
            (node.IsCorruptionExpected[group], node.IsRefillExpected[group]) = (true, false);
            node.Disk.FlipBit(path, entry.Position + world.Random.Next((int)entry.Length), world.Random.Next(8));
        }
    }

    /// <summary>
    /// Reads a replica's files as a consumer would, and reports their corruption to it. Empty if there is none.
    /// </summary>
    private static string Scrub(Node node, int group)
    {
        if (!node.IsUp)
            return $"node {node.Id} is down; ";
        var replica = node.Partitions[group].Replica;
        var found = new List<LogCorruption>();
        replica.Store.Repairer.FindCorruption(
            replica.Store.FirstIndex,
            replica.Store.LastIndex + 1,
            long.MaxValue,
            found
        );
        foreach (var corruption in found)
            replica.Log.ReportCorruption(corruption);
        return (found.FirstOrDefault() ?? replica.Store.Corruption ?? replica.Corruption.Detected) is { } left
            ? $"node {node.Id}: {left}; "
            : "";
    }
}

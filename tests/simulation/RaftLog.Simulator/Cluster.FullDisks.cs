using RaftLog.Simulator.Claims;
using RaftLog.Simulator.FullDisks;

namespace RaftLog.Simulator;

/// <content>The run in which a topic fills some or all disks, and an operator then frees space.</content>
public sealed partial class Cluster
{
    /// <summary>Runs one seed of <see cref="FreedSpaceReturns"/>.</summary>
    public static Outcome RunFullDisks(ulong seed, TextWriter? trace = null) =>
        new Cluster(Swarm.FirstWalSeed + (4 * seed) + 1, trace, RunKind.FullDisks).Run(static cluster =>
            cluster.RunFullDisks(cluster._swarm.Disks!)
        );

    private void RunFullDisks(DiskSwarm disks)
    {
        Break(events: 0);
        var producer = new BulkProducer(_world, disks, _clients);
        producer.Run();
        var small = _machines.FindAll(disks.IsSmall);
        FillTo(DiskSwarm.SmallDiskBytes / 2, producer);

        // A new leader cannot serve before it commits the backlog. That case is compound (docs/known-issues.md).
        if (disks.BacklogExceedsReserve)
            EndFaults();
        if (disks.HasOtherWriter)
        {
            RunUntil(BreakMaxMs, () => small.TrueForAll(static node => node.IsUp));
            small.ForEach(static node => node.GiveFreeSpaceToOtherWriter());
        }

        FillTo(disks.HasOtherWriter ? DiskSwarm.SmallDiskBytes : 3 * DiskSwarm.SmallDiskBytes / 2, producer);
        producer.IsStopped = true;
        EndFaults();
        _world.Statistics.Sometimes(
            _machines.Exists(static node => !node.Host!.AcceptsProduces) ? "disks: full" : "disks: not full"
        );
        new FreedSpaceReturns(_world, _swarm, _machines, _clients, _invariants.Committed[_groups[0]]).Check(RunUntil);
        if (disks.Remedy == Remedy.DeleteTopic)
            _unrecoverable.Add(0);
        Recover();
    }

    /// <summary>
    /// Runs until a replica of group 0 has the size, or the producer gets no acknowledgement for a while.
    /// </summary>
    private void FillTo(long bytes, BulkProducer producer) =>
        RunUntil(BreakMaxMs, () =>
            _nodes.Exists(node => node.IsUp && node.Partitions[0].SizeInBytes >= bytes)
            || (
                _world.Now - producer.AcknowledgedAt > World.Ms(5000)
                && _machines.Exists(static node => node.Host is { AcceptsProduces: false })
            )
        );

    private void EndFaults()
    {
        _network.Heal();
        if (!RunUntil(20 * ElectionTimeoutMs, () => _machines.TrueForAll(static node => node.IsUp)))
            throw new ViolationException(
                "FullDisksAllowStarts",
                $"node {_machines.Find(static node => !node.IsUp)!.Id} does not start"
            );
        RunUntil(5 * ElectionTimeoutMs, static () => false);
    }
}

using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Computes the ISR on the leader and builds its reports to the controller. Used only on the pump unless noted.
/// </summary>
internal sealed class PartitionReporter(Partition partition, RaftReplica replica, PendingReports pendingReports)
{
    private PartitionReport? _report;
    private RaftConfiguration? _counted;
    private bool _isDue;
    private bool _wasQuiesced;
    private long _number;
    private int _inSyncCount;
    private int _replicaCount = 1;
    private volatile bool _hasUnhealthyWitness;

    /// <summary>
    /// The last report; null unless this replica is the leader and has committed in its term. Thread-safe.
    /// </summary>
    internal PartitionReport? Report => Volatile.Read(ref _report);

    /// <summary>The ISR size; 0 on a non-leader. Thread-safe.</summary>
    internal int InSyncCount => Volatile.Read(ref _inSyncCount);

    /// <summary>
    /// The replica count. During a joint phase, it is the replica count of the smaller voter set. Thread-safe.
    /// </summary>
    internal int ReplicaCount => Volatile.Read(ref _replicaCount);

    /// <summary>See <see cref="Partition.HasUnhealthyWitness"/>. Thread-safe.</summary>
    internal bool HasUnhealthyWitness => _hasUnhealthyWitness;

    /// <summary>Queues the report again, even if it is unchanged. Thread-safe.</summary>
    internal void ReportAgain()
    {
        if (Report is not null)
            pendingReports.Add(partition);
    }

    /// <summary>Called when broker liveness changes. Does not wake a quiesced group. Thread-safe.</summary>
    internal void LivenessChanged() => replica.Post(new LivenessOperation(this));

    /// <summary>Schedules a recomputation of the ISR for the end of the pump round.</summary>
    internal void RequestRefresh() => _isDue = true;

    /// <summary>Updates the report at the end of a pump round.</summary>
    internal void RoundEnded()
    {
        var node = replica.Node;
        if (!ReferenceEquals(_counted, node.CommittedConfiguration))
        {
            _counted = node.CommittedConfiguration;
            Volatile.Write(ref _replicaCount, _counted.SmallestVoterSet);
        }

        if (!replica.CanServe)
        {
            // The ISR is an estimate until the term's first entry is committed, but an empty ISR would cause produces
            // to be rejected.
            Volatile.Write(ref _inSyncCount, node.IsLeader ? CountInSync() : 0);
            if (_report is not null)
                Volatile.Write(ref _report, null);
            return;
        }

        // Recompute once on quiescing: ticks stop, and a member may have responded since the last tick.
        if (node.IsQuiesced && !_wasQuiesced)
            _isDue = true;
        _wasQuiesced = node.IsQuiesced;
        if (
            !_isDue
            && _report is { } known
            && known.Term == node.Term
            && known.ConfigurationIndex == node.CommittedConfigurationIndex
        )
            return;
        _isDue = false;
        _hasUnhealthyWitness = FindsUnhealthyWitness();
        var inSync = _report is { } before && IsStillInSync(before.InSync) ? before.InSync : ListInSync();
        Volatile.Write(ref _inSyncCount, inSync.Length);
        if (
            _report is { } last
            && last.Term == node.Term
            && last.ConfigurationIndex == node.CommittedConfigurationIndex
            && last.InSync.SequenceEqual(inSync)
        )
            return;
        var configuration = node.CommittedConfiguration;
        Volatile.Write(
            ref _report,
            new PartitionReport(
                replica.Id,
                node.SelfId,
                node.Term,
                inSync,
                [.. configuration.AllMembers().Where(configuration.IsVoter)],
                [.. configuration.Learners],
                node.CommittedConfigurationIndex,
                ++_number
            )
        );
        replica.Defer(new ReportChanged(partition, pendingReports));
    }

    private bool FindsUnhealthyWitness()
    {
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (peer.IsWitness && peer.IsVoter && (peer.IsSuspect || !peer.IsInSync))
                return true;
        }

        return false;
    }

    private int CountInSync()
    {
        var count = 0;
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (replica.Members.IsInSync(peer))
                count++;
        }

        return count;
    }

    /// <summary>Compares the ISR with an earlier one without allocating, because every tick does this.</summary>
    private bool IsStillInSync(ImmutableArray<NodeId> earlier)
    {
        var count = 0;
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (replica.Members.IsInSync(peer) && (count == earlier.Length || earlier[count++] != peer.Member.Node))
                return false;
        }

        return count == earlier.Length;
    }

    private ImmutableArray<NodeId> ListInSync()
    {
        var inSync = ImmutableArray.CreateBuilder<NodeId>();
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (replica.Members.IsInSync(peer))
                inSync.Add(peer.Member.Node);
        }

        return inSync.ToImmutable();
    }

    private sealed class ReportChanged(Partition partition, PendingReports pendingReports) : IDeferred
    {
        public void Deliver() => pendingReports.Add(partition);
    }

    private sealed class LivenessOperation(PartitionReporter reporter) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => reporter.RequestRefresh();

        internal override void Abandon(RaftReplica replica) { }
    }
}

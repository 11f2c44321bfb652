using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Computes the ISR on the leader and builds its reports to the controller. Used only on the pump unless noted.
/// </summary>
internal sealed class PartitionReporter(
    RaftGroupId id,
    RaftNode node,
    ReplicatedLog log,
    ReplicaPump pump,
    RaftMembers members,
    PendingReports pendingReports
)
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
            pendingReports.Add(this);
    }

    /// <summary>Called when broker liveness changes. Does not wake a quiesced group. Thread-safe.</summary>
    internal void LivenessChanged() => pump.Post(RequestRefresh);

    /// <summary>Schedules a recomputation of the ISR for the end of the pump round.</summary>
    internal void RequestRefresh() => _isDue = true;

    /// <summary>Updates the report at the end of a pump round.</summary>
    internal void RoundEnded()
    {
        if (!ReferenceEquals(_counted, node.CommittedConfiguration))
        {
            _counted = node.CommittedConfiguration;
            Volatile.Write(ref _replicaCount, _counted.SmallestVoterSet);
        }

        if (!log.CanServe)
        {
            // The ISR is an estimate until the term's first entry is committed, but an empty ISR would cause produces
            // to be rejected.
            Volatile.Write(ref _inSyncCount, node.IsLeader ? members.ListInSync().Length : 0);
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
        var inSync = _report is { } before && IsStillInSync(before.InSync) ? before.InSync : members.ListInSync();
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
                id,
                node.SelfId,
                node.Term,
                inSync,
                [.. configuration.AllMembers().Where(configuration.IsVoter)],
                [.. configuration.Learners],
                node.CommittedConfigurationIndex,
                ++_number
            )
        );
        pump.Defer(() => pendingReports.Add(this));
    }

    private bool FindsUnhealthyWitness()
    {
        foreach (ref readonly var peer in members.CopyProgress())
        {
            if (peer.IsWitness && peer.IsVoter && (peer.IsSuspect || !peer.IsInSync))
                return true;
        }

        return false;
    }

    /// <summary>Compares the ISR with an earlier one without allocating, because every tick does this.</summary>
    private bool IsStillInSync(ImmutableArray<NodeId> earlier)
    {
        var count = 0;
        foreach (ref readonly var peer in members.CopyProgress())
        {
            if (members.IsInSync(peer) && (count == earlier.Length || earlier[count++] != peer.Member.Node))
                return false;
        }

        return count == earlier.Length;
    }
}

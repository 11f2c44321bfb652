using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>What a leader tells the controller, and whom it takes to be in sync. For the pump only, unless a member says otherwise.</summary>
internal sealed class PartitionReporter(Partition partition, RaftReplica replica, ReportBook book)
{
    private PartitionReport? _report;
    private bool _isDue;
    private bool _wasAsleep;
    private long _number;
    private int _inSyncCount;
    private int _replicaCount = 1;
    private volatile bool _hasUnhealthyWitness;

    /// <summary>The last report; null while this replica does not lead with an entry of its own term committed. Any thread.</summary>
    internal PartitionReport? Report => Volatile.Read(ref _report);

    /// <summary>The voters that keep up, as the leader sees them; 0 when this replica does not lead. Any thread.</summary>
    internal int InSyncCount => Volatile.Read(ref _inSyncCount);

    /// <summary>How many replicas the partition has; while its voters change, those of the smaller set. Any thread.</summary>
    internal int ReplicaCount => Volatile.Read(ref _replicaCount);

    /// <summary>See <see cref="Partition.HasUnhealthyWitness"/>. Any thread.</summary>
    internal bool HasUnhealthyWitness => _hasUnhealthyWitness;

    /// <summary>Has the partition report again, whatever it reported before; any thread.</summary>
    internal void ReportAgain()
    {
        if (Report is not null) book.Add(partition);
    }

    /// <summary>Brokers died or came back; any thread. Does not wake a sleeping group.</summary>
    internal void LivenessChanged() => replica.Post(new LivenessOperation(this));

    /// <summary>Something may have changed that only a look at the members shows.</summary>
    internal void LookAgain() => _isDue = true;

    /// <summary>At the end of a round in which something may have changed.</summary>
    internal void RoundEnded()
    {
        var node = replica.Node;
        Volatile.Write(ref _replicaCount, node.CommittedConfiguration.SmallestVoterSet);
        if (!replica.CanServe)
        {
            // The set is a guess until the first entry of the term is committed, but an empty one would refuse every produce.
            Volatile.Write(ref _inSyncCount, node.IsLeader ? CountInSync() : 0);
            if (_report is not null) Volatile.Write(ref _report, null);
            return;
        }

        // No tick looks again from here on, and a member may have answered since the last one did.
        if (node.IsAsleep && !_wasAsleep) _isDue = true;
        _wasAsleep = node.IsAsleep;
        if (!_isDue && _report is { } known && known.Term == node.Term && known.ConfigurationIndex == node.CommittedConfigurationIndex) return;
        _isDue = false;
        _hasUnhealthyWitness = FindsUnhealthyWitness();
        var inSync = ListInSync();
        Volatile.Write(ref _inSyncCount, inSync.Length);
        if (_report is { } last && last.Term == node.Term && last.ConfigurationIndex == node.CommittedConfigurationIndex
            && last.InSync.SequenceEqual(inSync))
            return;
        var configuration = node.CommittedConfiguration;
        Volatile.Write(ref _report, new PartitionReport(
            replica.Id,
            node.SelfId,
            node.Term,
            inSync,
            [.. configuration.AllMembers().Where(configuration.IsVoter)],
            [.. configuration.Learners],
            node.CommittedConfigurationIndex,
            ++_number));
        replica.Defer(new ReportChanged(partition, book));
    }

    private bool FindsUnhealthyWitness()
    {
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (peer.IsWitness && peer.IsVoter && (peer.IsSuspect || !peer.IsInSync)) return true;
        }

        return false;
    }

    private int CountInSync()
    {
        var count = 0;
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (replica.Members.IsInSync(peer)) count++;
        }

        return count;
    }

    private ImmutableArray<NodeId> ListInSync()
    {
        var inSync = ImmutableArray.CreateBuilder<NodeId>();
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (replica.Members.IsInSync(peer)) inSync.Add(peer.Member.Node);
        }

        return inSync.ToImmutable();
    }

    private sealed class ReportChanged(Partition partition, ReportBook book) : IDeferred
    {
        public void Deliver() => book.Add(partition);
    }

    private sealed class LivenessOperation(PartitionReporter reporter) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => reporter.LookAgain();

        internal override void Abandon(RaftReplica replica)
        {
        }
    }
}

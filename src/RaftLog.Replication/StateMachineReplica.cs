using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication;

/// <summary>
/// This broker's replica of a group that replicates a state machine of our own (the cluster's metadata) instead of record batches. A witness is one as
/// well, without a state.
/// </summary>
/// <remarks>
/// A replica that turns out to be damaged is opened anew with an empty log, which its leader fills: whoever holds this object holds the new
/// one from then on.
/// </remarks>
public sealed class StateMachineReplica
{
    private readonly ReplicaSettings _settings;
    private readonly ReplicationServices _services;
    private readonly IReplicatedState _state;
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _keptSegmentsMax;
    private Opening _opening;
    private StateMachineReplicaStatus _status;

    internal StateMachineReplica(
        RaftGroupId id, ReplicaSettings settings, ReplicationServices services, RecoveredReplica recovered, IReplicatedState state, int keptSegmentsMax)
    {
        Id = id;
        (_settings, _services, _state, _keptSegmentsMax) = (settings, services, state, keptSegmentsMax);
        _opening = new Opening(this, recovered);
        _status = _opening.Current();
    }

    /// <summary>Which group this is.</summary>
    public RaftGroupId Id { get; }

    /// <summary>What is known of the group now.</summary>
    public StateMachineReplicaStatus Status => Volatile.Read(ref _status);

    /// <summary>Completes when this replica first leads with an entry of its own term committed; fails when the group stops before.</summary>
    public Task Serving => _serving.Task;

    /// <summary>What is wrong with this replica's log; null when nothing is.</summary>
    public LogDamage? Damage => Replica.Store.Damage;

    internal RaftReplica Replica => Volatile.Read(ref _opening).Replica;

    /// <summary>Changes who votes and who learns, when this replica leads; any thread. Accepted means begun.</summary>
    public Task<ProposeResult> ChangeConfigurationAsync(RaftConfigurationChange change) => Replica.Members.ChangeAsync(change);

    /// <summary>Hands the leadership to another voter, when this replica has it; any thread. Accepted means begun.</summary>
    public Task<ProposeResult> TransferLeadershipAsync(NodeId target) => Replica.Handover.TransferAsync(target);

    /// <summary>
    /// Whether this replica leads. A quorum is asked after this call, because a leader that was cut off or paused may not know yet that another
    /// leads.
    /// </summary>
    public async Task<bool> ConfirmLeadingAsync()
    {
        var before = Status;
        if (!before.CanServe || await Replica.Reads.ConfirmAsync() is null) return false;
        return Status is { CanServe: true } after && after.Term == before.Term;
    }

    /// <summary>Runs a decision against the state machine, in the order of submission.</summary>
    public void Submit(ReplicatedCommand decision) => Replica.Decisions.Submit(decision);

    /// <summary>How far each member has come, as its leader knows it; empty when this replica does not lead.</summary>
    public Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() => Replica.Members.DescribeAsync();

    /// <summary>Stops voting, leading and following, and closes the log. Blocks; not for pumps.</summary>
    public void Close() => Replica.Close(keepsState: false);

    /// <summary>Has a replica that was opened anew take the place of one that has stopped. Blocks; not for pumps.</summary>
    internal void Replace(RecoveredReplica recovered)
    {
        var fresh = new Opening(this, recovered);
        Volatile.Write(ref _opening, fresh);
        fresh.Replica.Start();
    }

    /// <summary>The replica as it was opened once.</summary>
    private sealed class Opening : IReplicaListener
    {
        private readonly StateMachineReplica _owner;

        internal Opening(StateMachineReplica owner, RecoveredReplica recovered)
        {
            _owner = owner;
            Replica = new RaftReplica(owner.Id, owner._settings, owner._services, recovered, owner._state, this);
        }

        internal RaftReplica Replica { get; }

        void IReplicaListener.Committed(LogIndex index) => TrimLog();

        void IReplicaListener.RoleChanged()
        {
            // Published at the end of the round.
        }

        void IReplicaListener.Stopped()
        {
            // Published at the end of the round.
        }

        bool IReplicaListener.MayRest => true;

        bool IReplicaListener.NeedsTicks => false;

        void IReplicaListener.Ticked()
        {
            // Nothing here depends on time.
        }

        void IReplicaListener.DiskFilled()
        {
            // Decisions are the group's own to answer.
        }

        void IReplicaListener.RoundEnded()
        {
            // One that was replaced has nothing to say any more.
            if (Volatile.Read(ref _owner._opening) != this) return;
            var current = Current();
            if (current != _owner._status) Volatile.Write(ref _owner._status, current);
            if (_owner._serving.Task.IsCompleted) return;
            if (current.CanServe) _owner._serving.TrySetResult();
            else if (current.Health >= PartitionHealth.Failed) Replica.Defer(new ServingFailed(_owner, Replica));
        }

        internal StateMachineReplicaStatus Current() => new(
            Replica.Health,
            Replica.CanServe,
            Replica.LeaderId,
            Replica.Node.Term,
            Replica.CommitIndex,
            Replica.Store.LastIndex,
            Replica.Node.Configuration)
        {
            AwaitsLeader = Replica.Care.AwaitsLeader,
            IsSuspect = Replica.Node.IsSuspect,
            ChangesVoters = Replica.Node.Configuration.IsJoint || Replica.Node.ConfigurationIndex > Replica.Node.CommitIndex,
        };

        /// <summary>A snapshot stands before each segment, so old segments add nothing but a way back for slow followers.</summary>
        private void TrimLog()
        {
            var segments = Replica.Store.SegmentBoundaries;
            if (segments.Length <= _owner._keptSegmentsMax) return;
            var boundary = Replica.Store.FirstIndex;
            for (var i = 1; i <= segments.Length - _owner._keptSegmentsMax; i++)
            {
                if (segments[i].FirstIndex - 1 > Replica.CommitIndex || segments[i].FirstIndex > Replica.Store.AckableIndex) break;
                boundary = segments[i].FirstIndex;
            }

            if (boundary > Replica.Store.FirstIndex) Replica.Store.TrimTo(boundary);
        }
    }

    private sealed class ServingFailed(StateMachineReplica owner, RaftReplica replica) : IDeferred
    {
        public void Deliver() => owner._serving.TrySetException(new InvalidOperationException(
            replica.Store.Damage is { } damage ? $"Its log is damaged: {damage}." : $"Replica {replica.Id} stopped: {replica.Health}."));
    }
}

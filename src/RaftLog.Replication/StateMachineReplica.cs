using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;

namespace RaftLog.Replication;

/// <summary>
/// This broker's replica of a group that replicates an internal state machine (the cluster metadata) instead of record
/// batches. Witnesses also use this class, with an empty state.
/// </summary>
/// <remarks>
/// A corrupt replica is reopened with an empty log, which its leader refills. This object stays valid and refers to the
/// reopened replica.
/// </remarks>
public sealed class StateMachineReplica
{
    private readonly ReplicaSettings _settings;
    private readonly ReplicationServices _services;
    private readonly IReplicatedState _state;
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _keptSegmentsMax;
    private readonly Func<NodeId, bool>? _trustsLeader;
    private readonly Func<LogCorruption?, PartitionLog?, RecoveredReplica> _recover;
    private Incarnation _incarnation;
    private StateMachineReplicaStatus _status;

    internal StateMachineReplica(
        RaftGroupId id,
        ReplicaSettings settings,
        ReplicationServices services,
        RecoveredReplica recovered,
        IReplicatedState state,
        StateMachineReplicaSettings options,
        Func<LogCorruption?, PartitionLog?, RecoveredReplica> recover
    )
    {
        (Id, _recover) = (id, recover);
        (_settings, _services, _state) = (settings, services, state);
        (_keptSegmentsMax, _trustsLeader) = (options.SegmentsKept, options.TrustsLeader);
        _incarnation = new Incarnation(this, recovered);
        _status = _incarnation.Current();
    }

    /// <summary>The group's id.</summary>
    public RaftGroupId Id { get; }

    /// <summary>The replica's current status.</summary>
    public StateMachineReplicaStatus Status => Volatile.Read(ref _status);

    /// <summary>
    /// Completes when this replica first becomes leader and commits in its term. Fails if the replica stops first.
    /// </summary>
    public Task Serving => _serving.Task;

    /// <summary>The corruption in this replica's log, or null.</summary>
    public LogCorruption? Corruption => Replica.Store.Corruption;

    internal RaftReplica Replica => Volatile.Read(ref _incarnation).Replica;

    /// <summary>
    /// Proposes a membership change on the leader. <c>Accepted</c> means that the change has started. Thread-safe.
    /// </summary>
    public Task<ProposeResult> ChangeConfigurationAsync(RaftConfigurationChange change) =>
        Replica.ChangeConfigurationAsync(change);

    /// <summary>
    /// Transfers leadership to another voter. <c>Accepted</c> means that the transfer has started. Thread-safe.
    /// </summary>
    public Task<ProposeResult> TransferLeadershipAsync(NodeId target) => Replica.TransferLeadershipAsync(target);

    /// <summary>
    /// Confirms with a quorum that this replica is still the leader. A partitioned or paused leader may not know that
    /// it was replaced.
    /// </summary>
    public async Task<bool> ConfirmLeadingAsync()
    {
        var before = Status;
        if (!before.CanServe || await Replica.Reads.ConfirmAsync() is null)
            return false;
        return Status is { CanServe: true } after && after.Term == before.Term;
    }

    /// <summary>Runs a command against the state machine, in submission order.</summary>
    public void Submit(ReplicatedCommand command) => Replica.Commands.Submit(command);

    /// <summary>Returns the progress of each member; empty on a non-leader.</summary>
    public Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() => Replica.DescribeMembersAsync();

    /// <summary>Stops the replica and closes its log. Blocks, so it must not run on a pump.</summary>
    public void Close() => Replica.Close(savesState: false);

    /// <summary>Replaces the stopped replica with a reopened instance. Blocks, so it must not run on a pump.</summary>
    internal void Reopen(LogCorruption? corruption, PartitionLog? failed)
    {
        var fresh = new Incarnation(this, _recover(corruption, failed));
        Volatile.Write(ref _incarnation, fresh);
        fresh.Replica.Start();
    }

    /// <summary>One opened instance of the replica.</summary>
    private sealed class Incarnation : IReplicaListener
    {
        private readonly StateMachineReplica _owner;

        internal Incarnation(StateMachineReplica owner, RecoveredReplica recovered)
        {
            _owner = owner;
            Replica = new RaftReplica(owner.Id, owner._settings, owner._services, recovered, owner._state, this);
            Replica.Divergence.TrustsLeader = owner._trustsLeader;
        }

        internal RaftReplica Replica { get; }

        void IReplicaListener.Committed(LogIndex index) => TrimLog();

        void IReplicaListener.RoleChanged()
        {
            // Nothing to do: RoundEnded publishes the replica's new status.
        }

        void IReplicaListener.Stopped()
        {
            // Nothing to do: RoundEnded publishes the replica's new status.
        }

        bool IReplicaListener.MayQuiesce => true;

        bool IReplicaListener.NeedsTicks => false;

        void IReplicaListener.Ticked()
        {
            // Nothing here depends on time.
        }

        void IReplicaListener.DiskFilled()
        {
            // RaftReplica fails pending commands itself.
        }

        void IReplicaListener.CheckInvariants() => Replica.Log.CheckInvariants();

        void IReplicaListener.RoundEnded()
        {
            // A replaced instance must not publish its status.
            if (Volatile.Read(ref _owner._incarnation) != this)
                return;
            var current = Current();
            if (current != _owner._status)
                Volatile.Write(ref _owner._status, current);
            if (_owner._serving.Task.IsCompleted)
                return;
            if (current.CanServe)
                _owner._serving.TrySetResult();
            else if (current.Health >= ReplicaHealth.Failed)
                Replica.Pump.Defer(FailServing);
        }

        internal StateMachineReplicaStatus Current() =>
            new(
                Replica.Log.Health,
                Replica.Log.CanServe,
                Replica.Log.LeaderId,
                Replica.Node.Term,
                Replica.Log.CommitIndex,
                Replica.Store.LastIndex,
                Replica.Node.Configuration
            )
            {
                AwaitsLeader = Replica.Closed.IsClosed,
                IsSuspect = Replica.Node.IsSuspect,
                ChangesVoters =
                    Replica.Node.Configuration.IsJoint || Replica.Node.ConfigurationIndex > Replica.Node.CommitIndex,
            };

        private void FailServing() =>
            _owner._serving.TrySetException(
                new InvalidOperationException(
                    Replica.Store.Corruption is { } corruption
                        ? $"Its log is corrupt: {corruption}."
                        : $"Replica {Replica.Id} stopped: {Replica.Log.Health}."
                )
            );

        /// <summary>
        /// Deletes old segments. Each segment starts with a snapshot, so old segments only help slow followers catch
        /// up.
        /// </summary>
        private void TrimLog()
        {
            var segments = Replica.Store.SegmentBoundaries;
            if (segments.Length <= _owner._keptSegmentsMax)
                return;
            var boundary = Replica.Store.FirstIndex;
            for (var i = 1; i <= segments.Length - _owner._keptSegmentsMax; i++)
            {
                if (
                    segments[i].FirstIndex - 1 > Replica.Log.CommitIndex
                    || segments[i].FirstIndex > Replica.Store.AckableIndex
                )
                    break;
                boundary = segments[i].FirstIndex;
            }

            if (boundary > Replica.Store.FirstIndex)
                Replica.Store.TrimTo(boundary);
        }
    }
}

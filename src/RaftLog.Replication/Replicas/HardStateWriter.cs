using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Persists a replica's term, vote and recovery flags. Until they are durable, outgoing messages and log writes are
/// held. Used only on the pump.
/// </summary>
internal sealed class HardStateWriter
{
    /// <summary>
    /// Bounds the messages held while the journal's disk is full or hung. The oldest are dropped, since peers already
    /// treat them as lost.
    /// </summary>
    internal const int HeldMessagesMax = 256;

    private readonly RaftNode _node;
    private readonly PartitionLog _log;
    private readonly StateJournal _journal;
    private readonly ReplicaPump _pump;
    private readonly Action<StorageFailedException> _onFailure;
    private readonly Send _send;
    private readonly Queue<RaftMessage> _heldMessages = new();
    private HardState _hardState;
    private ReplicaFlags _savedFlags;
    private int _unpersistedHardStates;
    private bool _isSavePending;
    private bool _hasLog;

    internal HardStateWriter(
        RaftNode node,
        RecoveredReplica recovered,
        bool acksFromMemory,
        StateJournal journal,
        ReplicaPump pump,
        Send send,
        Action<StorageFailedException> onFailure
    )
    {
        (_node, _log, _journal, _pump, _send, _onFailure) = (node, recovered.Log, journal, pump, send, onFailure);
        (_hardState, _savedFlags, AcksFromMemory) = (recovered.Restored.HardState, recovered.Flags, acksFromMemory);
        _hasLog = (recovered.Flags & ReplicaFlags.HasLog) != 0;
        if (recovered.IsPersisted && !HasNewSuspectFlags())
            return;

        // Hold messages and writes until Started has persisted the state.
        (_isSavePending, _unpersistedHardStates, _log.HoldsWrites) = (true, 1, true);
    }

    internal delegate void Send(in RaftMessage message);

    /// <summary>True while acknowledged entries may not be fsynced. Persisted by the next <see cref="Save"/>.</summary>
    internal bool AcksFromMemory { get; set; }

    /// <summary>The number of messages waiting for the hard state to become durable.</summary>
    internal int HeldMessages => _heldMessages.Count;

    /// <summary>True if the hard state is durable and no message is held.</summary>
    internal bool MayQuiesce => _unpersistedHardStates == 0 && _heldMessages.Count == 0;

    /// <summary>Persists the initial state if it is not known to be durable. Called when the replica starts.</summary>
    internal void Started()
    {
        if (!_isSavePending)
            return;
        _isSavePending = false;
        SaveHardState(_hardState);
    }

    internal void Persist(in HardState state)
    {
        _unpersistedHardStates++;
        _log.HoldsWrites = true;
        _hardState = state;
        SaveHardState(state);
    }

    /// <summary>Saves the last hard state with the current flags.</summary>
    /// <param name="onDurable">Runs on the pump when the state is durable; may be null.</param>
    internal void Save(Action? onDurable)
    {
        _savedFlags = CurrentFlags();
        _journal.Save(
            _log.Group,
            new JournaledReplica(_hardState.Term, _hardState.Vote, _hardState.ReplicaUuid, _savedFlags),
            onDurable is null ? null : new SaveListener(this, onDurable)
        );
    }

    /// <summary>
    /// Saves changed flags without waiting. Losing this write only makes the next startup more cautious than necessary.
    /// </summary>
    internal void SaveChangedFlags()
    {
        if (CurrentFlags() != _savedFlags)
            Save(onDurable: null);
    }

    /// <summary>
    /// Persists a change of the refilling flag. The flag must be durable before the replica writes a partial log that
    /// it must not campaign with. The cleared flag must be durable before the leader is notified. The leader may
    /// promote several refilled replicas to voters, and they could not form a quorum if a crash restored their flags.
    /// </summary>
    internal void PersistRefillingChange()
    {
        if (((_savedFlags ^ CurrentFlags()) & ReplicaFlags.Refilling) != 0)
            Persist(_hardState);
    }

    /// <summary>Saves the current flags, and holds messages until they are durable.</summary>
    internal void PersistFlags() => Persist(_hardState);

    /// <summary>
    /// Records that the log has data on disk, so that a missing log at the next startup counts as data loss.
    /// </summary>
    internal void ExpectLog() => _hasLog = true;

    /// <summary>
    /// Durably records that the log is empty before its file is truncated, so that a crash before the next append does
    /// not look like data loss.
    /// </summary>
    internal void ExpectNoLog()
    {
        if (!_hasLog)
            return;
        _hasLog = false;
        Persist(_hardState);
    }

    /// <summary>
    /// Holds the message while a hard state is pending, so that it never carries a term or vote that a crash could
    /// undo.
    /// </summary>
    internal void SendOrHold(in RaftMessage message)
    {
        if (_unpersistedHardStates > 0)
            _heldMessages.Enqueue(message);
        else
            _send(message);
        if (_heldMessages.Count > HeldMessagesMax)
            _heldMessages.Dequeue();
    }

    /// <summary>
    /// True if a suspect, refilling or memory-durability flag is not yet in the journal. Such a flag must be durable
    /// before the first log write. Otherwise, after a crash, a partial log would look complete and the replica's vote
    /// would be trusted.
    /// </summary>
    private bool HasNewSuspectFlags()
    {
        const ReplicaFlags suspectFlags = ReplicaFlags.Suspect | ReplicaFlags.Refilling | ReplicaFlags.MemoryDurability;
        return (CurrentFlags() & ~_savedFlags & suspectFlags) != 0;
    }

    private ReplicaFlags CurrentFlags() =>
        (AcksFromMemory ? ReplicaFlags.MemoryDurability : ReplicaFlags.None)
        | (_node.IsSuspect ? ReplicaFlags.Suspect : ReplicaFlags.None)
        | (_node.IsRefilling ? ReplicaFlags.Refilling : ReplicaFlags.None)
        | (_hasLog ? ReplicaFlags.HasLog : ReplicaFlags.None);

    private void SaveHardState(HardState state) => Save(() => Persisted(state));

    private void Persisted(in HardState state)
    {
        _node.HardStatePersisted(state);
        if (--_unpersistedHardStates > 0)
            return;
        _log.HoldsWrites = false;
        while (_heldMessages.TryDequeue(out var message))
            _send(message);
    }

    private sealed class SaveListener(HardStateWriter writer, Action onDurable) : IStateSaveListener
    {
        public void OnStateSaved(RaftGroupId group, long ticket, StateJournalFailedException? failure)
        {
            if (failure is null)
                writer._pump.Post(onDurable);
            else
                writer._onFailure(new(StateJournal.Path, "the hard state could not be made durable", failure));
        }
    }
}

using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Saves this replica's promises: its term and vote, and the flags that its next start needs. Until they are durable, nothing that depends on them
/// leaves: messages wait here, and the log does not write. For the pump only.
/// </summary>
internal sealed class HardStateWriter
{
    /// <summary>
    /// A journal on a full or hung disk holds messages up for long, and Raft goes on producing them. The oldest go then: the others have given up waiting
    /// for those, and take each for a lost one.
    /// </summary>
    internal const int HeldMessagesMax = 256;

    private readonly RaftReplica _group;
    private readonly RaftNode _node;
    private readonly PartitionLog _log;
    private readonly StateJournal _journal;
    private readonly Queue<RaftMessage> _heldMessages = new();
    private HardState _hardState;
    private ReplicaFlags _savedFlags;
    private int _unpersistedHardStates;
    private bool _isStateOwed;
    private bool _hasLog;

    internal HardStateWriter(RaftReplica group, RecoveredReplica recovered, StateJournal journal)
    {
        (_group, _node, _log, _journal) = (group, group.Node, recovered.Log, journal);
        _hardState = recovered.Restored.HardState;
        _savedFlags = recovered.Flags;
        _hasLog = (recovered.Flags & ReplicaFlags.HasLog) != 0;
        AcksFromMemory = group.Settings.AcksFromMemory;
        if (recovered.IsOnRecord && !IsInNewDoubt()) return;

        // Until the start has saved them again, nothing that depends on them leaves.
        (_isStateOwed, _unpersistedHardStates, _log.HoldsWrites) = (true, 1, true);
    }

    /// <summary>True while there may be entries that were acknowledged and are not synced; durable with the next <see cref="Save"/>.</summary>
    internal bool AcksFromMemory { get; set; }

    /// <summary>How many messages wait for what they rest on.</summary>
    internal int HeldMessages => _heldMessages.Count;

    /// <summary>True when everything is durable, and nothing waits for it.</summary>
    internal bool MayRest => _unpersistedHardStates == 0 && _heldMessages.Count == 0;

    /// <summary>The group starts: what the replica starts from was saved, and may not be durable yet.</summary>
    internal void Started()
    {
        if (!_isStateOwed) return;
        _isStateOwed = false;
        Save(new DurableOperation(this, _hardState));
    }

    internal void Persist(in HardState state)
    {
        _unpersistedHardStates++;
        _log.HoldsWrites = true;
        _hardState = state;
        Save(new DurableOperation(this, state));
    }

    /// <summary>Saves the last hard state with the flags of this moment.</summary>
    /// <param name="listener">Told when that is durable; null when nothing waits for it.</param>
    internal void Save(IStateSaveListener? listener)
    {
        _savedFlags = CurrentFlags();
        _journal.Save(_log.Group, new JournaledReplica(_hardState.Term, _hardState.Vote, _hardState.ReplicaUuid, _savedFlags), listener);
    }

    /// <summary>Nothing waits for these to be durable: each only makes the next start more careful than it needs to be.</summary>
    internal void SaveChangedFlags()
    {
        if (CurrentFlags() != _savedFlags) Save(listener: null);
    }

    /// <summary>
    /// A replica says durably that it is refilling, before it writes what it must not stand with. When it is full again it says that durably before it
    /// reports it to its leader: it may be made a voter on the strength of that, together with others like it, and after a crash they would be no quorum.
    /// </summary>
    internal void PersistChangedTrust()
    {
        if (((_savedFlags ^ CurrentFlags()) & ReplicaFlags.Refilling) != 0) Persist(_hardState);
    }

    /// <summary>Saves the flags of this moment; nothing leaves before they are durable.</summary>
    internal void PersistFlags() => Persist(_hardState);

    /// <summary>Something of the log as it stands is on the disk: should it be gone at the next start, it is lost.</summary>
    internal void ExpectLog() => _hasLog = true;

    /// <summary>
    /// Nothing is left of the log, durably before its file is cut: a crash before the next entry is durable leaves it empty, not lost.
    /// </summary>
    internal void ExpectNoLog()
    {
        if (!_hasLog) return;
        _hasLog = false;
        Persist(_hardState);
    }

    /// <summary>A message never carries a term or a vote that a crash could take back.</summary>
    internal void SendOrHold(in RaftMessage message)
    {
        if (_unpersistedHardStates > 0) _heldMessages.Enqueue(message);
        else _group.Send(message);
        if (_heldMessages.Count > HeldMessagesMax) _heldMessages.Dequeue();
    }

    /// <summary>
    /// A replica that begins anew as a suspect one says so durably before it writes: after a crash in between, the first entries of its refill
    /// would pass for all it ever had, and after a restart its vote for one that is to be trusted. So does one that acknowledges from memory and
    /// did not before.
    /// </summary>
    private bool IsInNewDoubt()
    {
        const ReplicaFlags doubt = ReplicaFlags.Suspect | ReplicaFlags.Refilling | ReplicaFlags.MemoryDurability;
        return (CurrentFlags() & ~_savedFlags & doubt) != 0;
    }

    private ReplicaFlags CurrentFlags() =>
        (AcksFromMemory ? ReplicaFlags.MemoryDurability : ReplicaFlags.None)
        | (_node.IsSuspect ? ReplicaFlags.Suspect : ReplicaFlags.None)
        | (_node.IsRefilling ? ReplicaFlags.Refilling : ReplicaFlags.None)
        | (_hasLog ? ReplicaFlags.HasLog : ReplicaFlags.None);

    private void Persisted(in HardState state)
    {
        _node.HardStatePersisted(state);
        if (--_unpersistedHardStates > 0) return;
        _log.HoldsWrites = false;
        while (_heldMessages.TryDequeue(out var message)) _group.Send(message);
    }

    private sealed class DurableOperation(HardStateWriter writer, HardState state) : ReplicaOperation, IStateSaveListener
    {
        public void OnStateSaved(RaftGroupId group, long ticket, StateJournalFailedException? failure)
        {
            if (failure is null) writer._group.Post(this);
            else writer._group.StorageFailed(new StorageFailedException(StateJournal.Path, "the hard state could not be made durable", failure));
        }

        internal override void Execute(RaftReplica group) => writer.Persisted(state);

        internal override void Abandon(RaftReplica group)
        {
        }
    }
}

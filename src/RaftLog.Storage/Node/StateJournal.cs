using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// <c>state.journal</c> stores the term, vote, uuid and flags of every replica on this node. All replicas share one
/// file, so that simultaneous votes in a thousand groups cost one fdatasync.
/// </summary>
/// <remarks>
/// <see cref="Save"/>, <see cref="Delete"/> and the queries are thread-safe and do no I/O. <see cref="Flush"/> does the
/// I/O, one call at a time. Guarantees: (1) A save reported as durable survives any crash. (2) For one replica uuid,
/// the term never decreases and the vote never changes within a term; this is checked on save and on load. (3) After a
/// failed fsync, nothing is reported as durable again. The queue is bounded only by the saves that the node's groups
/// have outstanding.
/// </remarks>
public sealed class StateJournal : IFlushable, IDisposable
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "state.journal";

    private readonly Lock _gate = new();
    private readonly IoLock _flushing = new();
    private readonly IDisk _disk;
    private readonly Guid _nodeUuid;
    private readonly StateJournalOptions _options;
    private readonly IFlushScheduler _scheduler;
    private readonly Dictionary<RaftGroupId, JournaledReplica> _states;

    /// <summary>Saves that await a flush. Swapped with <see cref="_batch"/>; guarded by the journal's lock.</summary>
    private List<PendingSave> _pending = [];

    /// <summary>
    /// The saves in the current flush, including those delayed by a full disk. Used only by the flushing thread.
    /// </summary>
    private List<PendingSave> _batch = [];

    private JournalWriter _writer;
    private DiskReserve? _reserve;
    private long _lastTicket;
    private long _syncedTicket;
    private readonly TaskCompletionSource<StateJournalFailedException> _failed = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private StateJournalFailedException? _failure;
    private bool _isStalled;

    private StateJournal(
        IDisk disk,
        Guid nodeUuid,
        StateJournalOptions options,
        IFlushScheduler scheduler,
        JournalContent content
    )
    {
        (_disk, _nodeUuid, _options, _scheduler, _states) = (disk, nodeUuid, options, scheduler, content.States);
        _writer = JournalWriter.Continue(disk, Path, content, options.ExtensionRecords);
    }

    /// <inheritdoc/>
    /// <remarks>Votes decide elections, so the journal goes first.</remarks>
    public FlushPriority Priority => FlushPriority.Urgent;

    long IFlushable.BacklogBytes => 0;

    /// <summary>Every save with a ticket up to this one (inclusive) is durable.</summary>
    public long SyncedTicket => Interlocked.Read(ref _syncedTicket);

    /// <summary>True when every save so far is durable.</summary>
    public bool IsFullySynced
    {
        get
        {
            lock (_gate)
                return SyncedTicket == _lastTicket;
        }
    }

    /// <summary>The error that permanently stopped the journal; null if none.</summary>
    public StateJournalFailedException? Failure => Volatile.Read(ref _failure);

    /// <summary>Completes when <see cref="Failure"/> is set. The process must then be restarted.</summary>
    public Task<StateJournalFailedException> Failed => _failed.Task;

    /// <summary>True while saves wait for room on a full disk.</summary>
    public bool IsStalledByFullDisk => Volatile.Read(ref _isStalled);

    /// <summary>Creates an empty journal; durable on return. Only for initialising a data directory.</summary>
    internal static void Create(IDisk disk, Guid nodeUuid)
    {
        var header = new byte[JournalFormat.SlotBytes];
        JournalFormat.WriteHeader(header, nodeUuid, generation: 1);
        AtomicFile.Write(disk, Path, header);
    }

    /// <summary>Opens the journal of a data directory and recovers what it holds.</summary>
    /// <exception cref="StateJournalCorruptException">
    /// The journal is missing or corrupt, or belongs to another node.
    /// </exception>
    /// <exception cref="DiskException">The journal cannot be opened for writing.</exception>
    public static StateJournal Open(
        DataDirectory directory,
        IFlushScheduler scheduler,
        StateJournalOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(directory);
        var journal = Open(directory.Disk, directory.NodeUuid, scheduler, options);
        journal._reserve = directory.Reserve;
        return journal;
    }

    internal static StateJournal Open(
        IDisk disk,
        Guid nodeUuid,
        IFlushScheduler scheduler,
        StateJournalOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(scheduler);
        AtomicFile.FinishReplacing(disk, Path, temporary => JournalRecovery.IsComplete(disk, temporary, nodeUuid));

        // Delete any unfinished rewrite. The directory fsync also covers a rewrite that crashed just after its rename,
        // which must be durable before votes are read from that file.
        AtomicFile.Delete(disk, Path + AtomicFile.TemporarySuffix);
        var content = JournalRecovery.Run(disk, Path, nodeUuid);
        return new StateJournal(disk, nodeUuid, options ?? new StateJournalOptions(), scheduler, content);
    }

    /// <summary>
    /// The latest state of a replica, durable or not; false when there is none on this node, or it was deleted.
    /// </summary>
    public bool TryGet(RaftGroupId group, out JournaledReplica state)
    {
        lock (_gate)
            return _states.TryGetValue(group, out state);
    }

    /// <summary>All replicas that exist on this node, in no particular order.</summary>
    public IReadOnlyList<KeyValuePair<RaftGroupId, JournaledReplica>> ListReplicas()
    {
        lock (_gate)
            return [.. _states];
    }

    /// <summary>
    /// Saves a replica's state. The first save records that the replica exists on this node. The state is durable when
    /// <see cref="SyncedTicket"/> reaches the ticket, and <paramref name="listener"/> is then notified. No message may
    /// carry the state before then.
    /// </summary>
    /// <returns>The ticket, a sequence number that increases by one with each save.</returns>
    /// <exception cref="InvariantBrokenException">
    /// The state lowers the term or changes a vote (see <see cref="JournaledReplica.MayFollow"/>).
    /// </exception>
    /// <exception cref="StateJournalFailedException">The journal has failed before.</exception>
    public long Save(RaftGroupId group, in JournaledReplica state, IStateSaveListener? listener = null)
    {
        long ticket;
        lock (_gate)
        {
            ThrowIfFailed();
            if (_states.TryGetValue(group, out var earlier))
                Invariant.Check(state.MayFollow(earlier));
            Invariant.Check(state.Term >= Term.Zero);
            _states[group] = state;
            ticket = Append(new JournalRecord(group, JournalRecordKind.State, state), listener);
        }

        _scheduler.Schedule(this);
        return ticket;
    }

    /// <summary>
    /// Atomically adds flags to a replica's saved state, with the same durability as <see cref="Save"/>. Does nothing
    /// for an unknown replica.
    /// </summary>
    /// <returns>
    /// The ticket, as for <see cref="Save"/>; 0 for an unknown replica, in which case the listener is not called.
    /// </returns>
    /// <exception cref="StateJournalFailedException">The journal has failed before.</exception>
    public long AddFlags(RaftGroupId group, ReplicaFlags flags, IStateSaveListener? listener = null)
    {
        long ticket;
        lock (_gate)
        {
            ThrowIfFailed();
            if (!_states.TryGetValue(group, out var state))
                return 0;
            state = state with { Flags = state.Flags | flags };
            _states[group] = state;
            ticket = Append(new JournalRecord(group, JournalRecordKind.State, state), listener);
        }

        _scheduler.Schedule(this);
        return ticket;
    }

    /// <summary>
    /// Writes a deletion record, even for an unknown replica. The record stays until the journal is rewritten.
    /// </summary>
    /// <returns>The ticket, as for <see cref="Save"/>.</returns>
    /// <exception cref="StateJournalFailedException">The journal has failed before.</exception>
    public long Delete(RaftGroupId group, IStateSaveListener? listener = null)
    {
        long ticket;
        lock (_gate)
        {
            ThrowIfFailed();
            _states.Remove(group, out var last);
            ticket = Append(new JournalRecord(group, JournalRecordKind.Deleted, last), listener);
        }

        _scheduler.Schedule(this);
        return ticket;
    }

    /// <summary>
    /// Blocks until all saves so far are durable. For opening a replica; must not run on a pump. Listeners may be
    /// called on this thread.
    /// </summary>
    /// <exception cref="DiskException">The disk is full. The saves stay queued until there is space.</exception>
    /// <exception cref="StateJournalFailedException">The journal has failed.</exception>
    public void MakeDurable()
    {
        long last;
        lock (_gate)
            last = _lastTicket;
        while (SyncedTicket < last)
        {
            var canContinue = Flush();
            lock (_gate)
                ThrowIfFailed();
            if (IsStalledByFullDisk && !canContinue)
                throw new DiskException(
                    DiskFailure.Full,
                    Path,
                    "the disk is full, so the replica state cannot be persisted"
                );
        }
    }

    /// <summary>Retries a flush that a full disk has stalled. Called whenever the free space is polled.</summary>
    public void RetryIfStalled()
    {
        if (IsStalledByFullDisk)
            _scheduler.Schedule(this);
    }

    /// <inheritdoc/>
    public bool Flush()
    {
        using (_flushing.EnterScope())
            return FlushPending();
    }

    private bool FlushPending()
    {
        ReplicaSnapshot? snapshot;
        lock (_gate)
        {
            if (_failure is not null)
                return false;
            TakePending();
            if (_batch.Count == 0)
                return false;
            snapshot = NeedsRewrite() ? new ReplicaSnapshot([.. _states]) : null;
        }

        try
        {
            if (snapshot is null || !TryRewrite(snapshot))
                _writer.Append(_batch);
        }
        catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            // No save in the batch was reported as durable, so keep the batch and retry it at the same position.
            Volatile.Write(ref _isStalled, true);
            return e.Failure == DiskFailure.Full && _reserve?.TryRelease() == true;
        }
        catch (DiskException e)
        {
            Fail(e);
            return false;
        }

        Volatile.Write(ref _isStalled, false);
        Interlocked.Exchange(ref _syncedTicket, _batch[^1].Ticket);
        Report(failure: null);
        lock (_gate)
            return _pending.Count > 0;
    }

    /// <summary>Closes the file. Unflushed saves are lost, and their listeners are never called.</summary>
    public void Dispose() => _writer.Dispose();

    private long Append(in JournalRecord record, IStateSaveListener? listener)
    {
        _pending.Add(new PendingSave(record, ++_lastTicket, listener));
        return _lastTicket;
    }

    private void TakePending()
    {
        if (_batch.Count == 0)
        {
            (_batch, _pending) = (_pending, _batch);
            return;
        }

        _batch.AddRange(_pending);
        _pending.Clear();
    }

    private bool NeedsRewrite() => _writer.Slots + _batch.Count > (2L * _states.Count) + _options.GarbageRecordsMax;

    /// <summary>
    /// Replaces the journal with a new file that holds the latest state of each replica. Those states include the
    /// current batch of saves, because a save updates the in-memory state before it is queued. Returns false if the
    /// disk is too full for a second file. The caller then appends to the old file, so that voting continues.
    /// </summary>
    private bool TryRewrite(ReplicaSnapshot snapshot)
    {
        JournalWriter fresh;
        try
        {
            fresh = JournalWriter.Rewrite(
                _disk,
                Path,
                _nodeUuid,
                _writer.Generation + 1,
                snapshot,
                _options.ExtensionRecords
            );
        }
        catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            _disk.DeleteFile(Path + AtomicFile.TemporarySuffix);
            return false;
        }

        // The old file has nothing unsynced, so closing it loses nothing.
        _writer.Dispose();
        _writer = fresh;
        return true;
    }

    private void Fail(DiskException cause)
    {
        FailedSync.Mark(_disk, Path);
        var failure = new StateJournalFailedException($"{Path} could not be made durable: {cause.Message}", cause);
        lock (_gate)
        {
            Volatile.Write(ref _failure, failure);
            TakePending();
        }

        Report(failure);
        _failed.TrySetResult(failure);
    }

    private void Report(StateJournalFailedException? failure)
    {
        using var sends = SendBatch.Begin();
        foreach (var save in _batch)
            save.Listener?.OnStateSaved(save.Record.Group, save.Ticket, failure);
        _batch.Clear();
    }

    private void ThrowIfFailed()
    {
        if (_failure is { } failure)
            ThrowFailed(failure);
    }

    [DoesNotReturn]
    private static void ThrowFailed(StateJournalFailedException failure) =>
        throw new StateJournalFailedException(failure.Message, failure);
}

/// <summary>A save that is not durable yet.</summary>
internal readonly record struct PendingSave(JournalRecord Record, long Ticket, IStateSaveListener? Listener);

/// <summary>The replicas at the moment a rewrite began.</summary>
internal sealed record ReplicaSnapshot(IReadOnlyList<KeyValuePair<RaftGroupId, JournaledReplica>> Replicas);

using RaftLog.Primitives;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Switches a live replica between acknowledging after fsync and acknowledging from memory. After a power loss, the
/// journal's memory-durability flag makes the replica suspect. The flag must therefore be durable before the first
/// acknowledgement from memory, and stay set until all such entries are fsynced.
/// </summary>
internal sealed class AckDurability(RaftReplica replica, HardStateWriter hardState, ReplicationServices services)
{
    private readonly PartitionLog _log = replica.Store;

    // The log options to apply once the journal's memory-durability flag is durable.
    private LogOptions? _pendingOptions;

    // After a switch to fsync mode: the last index that may have been acknowledged without an fsync.
    private LogIndex? _memoryEnd;

    /// <summary>Applies a topic configuration change before the next append. Thread-safe.</summary>
    internal void Configure(LogOptions options, bool acksFromMemory) =>
        replica.Post(new ConfigureOperation(this, options, acksFromMemory));

    /// <summary>
    /// Clears the memory-durability flag once all entries acknowledged from memory are fsynced; pump only. Also called
    /// when the replica switches to fsync mode, because the log reports an fsync only if one was needed.
    /// </summary>
    internal void ClearMemoryFlagWhenSynced()
    {
        if (_memoryEnd is not { } end)
            return;
        var isSynced =
            _log.LastIndex == LogIndex.Zero
            || (_log.TakeCheckpoint() is { } synced && synced.SyncedIndex >= LogIndex.Min(end, _log.LastIndex));
        if (isSynced)
            (hardState.AcksFromMemory, _memoryEnd) = (false, null);
    }

    /// <summary>Starts or ends the ticks that trigger the log's background fsyncs; pump only.</summary>
    internal void SetLogTicks(bool areNeeded)
    {
        if (areNeeded)
            services.MemoryModeLogs.TryAdd(_log, true);
        else
            services.MemoryModeLogs.TryRemove(_log, out _);
    }

    private void Apply(LogOptions options, bool acksFromMemory)
    {
        SetLogTicks(acksFromMemory);
        if (acksFromMemory && (!hardState.AcksFromMemory || _pendingOptions is not null))
        {
            (hardState.AcksFromMemory, _memoryEnd, _pendingOptions) = (true, null, options);
            _log.Configure(options with { SyncMode = SyncMode.Durable });
            hardState.Save(new FlagDurableOperation(this, replica, options));
            return;
        }

        _pendingOptions = null;
        _log.Configure(options);
        _memoryEnd = hardState.AcksFromMemory && !acksFromMemory ? _log.LastIndex : null;
        ClearMemoryFlagWhenSynced();
    }

    private sealed class ConfigureOperation(AckDurability durability, LogOptions options, bool acksFromMemory)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => durability.Apply(options, acksFromMemory);

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class FlagDurableOperation(AckDurability durability, RaftReplica owner, LogOptions options)
        : ReplicaOperation,
            IStateSaveListener
    {
        public void OnStateSaved(RaftGroupId id, long ticket, StateJournalFailedException? failure)
        {
            if (failure is null)
                owner.Post(this);
            else
                owner.StorageFailed(
                    new StorageFailedException(
                        StateJournal.Path,
                        "the change of durability could not be recorded",
                        failure
                    )
                );
        }

        internal override void Execute(RaftReplica replica)
        {
            // Skip this if the topic was altered again in the meantime.
            if (!ReferenceEquals(durability._pendingOptions, options))
                return;
            durability._pendingOptions = null;
            durability._log.Configure(options);
        }

        internal override void Abandon(RaftReplica replica) { }
    }
}

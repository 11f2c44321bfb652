using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Switches a live replica between acknowledging after fsync and acknowledging from memory. After a power loss, the
/// journal's memory-durability flag makes the replica suspect. The flag must therefore be durable before the first
/// acknowledgement from memory, and stay set until all such entries are fsynced. Used only on the pump.
/// </summary>
internal sealed class AckDurability(PartitionLog log, HardStateWriter hardState, MemoryModeLogs memoryModeLogs)
{
    // The log options to apply once the journal's memory-durability flag is durable.
    private LogOptions? _pendingOptions;

    // After a switch to fsync mode: the last index that may have been acknowledged without an fsync.
    private LogIndex? _memoryEnd;

    /// <summary>
    /// Clears the memory-durability flag once all entries acknowledged from memory are fsynced. Also called
    /// when the replica switches to fsync mode, because the log reports an fsync only if one was needed.
    /// </summary>
    internal void ClearMemoryFlagWhenSynced()
    {
        if (_memoryEnd is not { } end)
            return;
        var isSynced =
            log.LastIndex == LogIndex.Zero
            || (log.TakeCheckpoint() is { } synced && synced.SyncedIndex >= LogIndex.Min(end, log.LastIndex));
        if (isSynced)
            (hardState.AcksFromMemory, _memoryEnd) = (false, null);
    }

    /// <summary>Applies a topic configuration change before the next append.</summary>
    internal void Configure(LogOptions options, bool acksFromMemory)
    {
        memoryModeLogs.Set(log, acksFromMemory);
        if (acksFromMemory && (!hardState.AcksFromMemory || _pendingOptions is not null))
        {
            (hardState.AcksFromMemory, _memoryEnd, _pendingOptions) = (true, null, options);
            log.Configure(options with { SyncMode = SyncMode.Durable });
            hardState.Save(() => FlagIsDurable(options));
            return;
        }

        _pendingOptions = null;
        log.Configure(options);
        _memoryEnd = hardState.AcksFromMemory && !acksFromMemory ? log.LastIndex : null;
        ClearMemoryFlagWhenSynced();
    }

    private void FlagIsDurable(LogOptions options)
    {
        // Skip this if the topic was altered again in the meantime.
        if (!ReferenceEquals(_pendingOptions, options))
            return;
        _pendingOptions = null;
        log.Configure(options);
    }
}

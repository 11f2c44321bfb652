using System.Collections.Concurrent;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// A broker's open logs with <c>quorum-memory</c>, which need ticks for their background fsyncs. Thread-safe.
/// </summary>
internal sealed class MemoryModeLogs
{
    /// <summary>Hashed by group, not by reference, so that the simulator enumerates it in a repeatable order.</summary>
    private readonly ConcurrentDictionary<PartitionLog, bool> _logs = new(
        EqualityComparer<PartitionLog>.Create(ReferenceEquals, static log => log.Group.GetHashCode())
    );

    internal void Set(PartitionLog log, bool needsTicks)
    {
        if (needsTicks)
            _logs.TryAdd(log, true);
        else
            _logs.TryRemove(log, out _);
    }

    internal void Tick(long nowMs)
    {
        foreach (var (log, _) in _logs)
            log.Tick(nowMs);
    }
}

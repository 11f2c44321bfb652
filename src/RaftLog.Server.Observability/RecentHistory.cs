using Microsoft.Extensions.Logging;
using RaftLog.Admin.Models;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>
/// This broker's recent events, in memory. Each kind has separate ring buffers for routine and other events, so that a
/// burst of elections or rebalances does not evict the event that explains the burst. Thread-safe.
/// </summary>
internal sealed class RecentHistory(TimeProvider time)
{
    /// <summary>The capacity of each ring buffer.</summary>
    internal const int PerKindMax = 200;

    private readonly Lock _lock = new();
    private readonly Dictionary<(BrokerEventKind Kind, bool IsAside), Queue<BrokerEvent>> _queues = [];
    private long _count;

    /// <summary>The broker's start time, in Unix milliseconds.</summary>
    internal long StartedAtMs { get; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Records that this broker became the leader of a Raft group. A partition's first term is not recorded.
    /// </summary>
    internal void Elected(RaftGroupId group, Term term)
    {
        if (term.Value > 1 || group == RaftGroupId.ClusterMetadata)
            Add(new BrokerEvent(BrokerEventKind.Election, LogLevel.Information) { Election = (group, term) });
    }

    /// <summary>Stores an event with the next sequence number and the current time.</summary>
    internal void Add(BrokerEvent brokerEvent)
    {
        lock (_lock)
        {
            var key = (brokerEvent.Kind, brokerEvent.IsRoutine);
            if (!_queues.TryGetValue(key, out var queue))
                _queues.Add(key, queue = new());
            if (queue.Count == PerKindMax)
                queue.Dequeue();
            queue.Enqueue(brokerEvent with { Number = ++_count, TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds() });
        }
    }

    /// <summary>Returns all stored events, in no particular order.</summary>
    internal List<BrokerEvent> List()
    {
        lock (_lock)
            return [.. _queues.Values.SelectMany(static queue => queue)];
    }
}

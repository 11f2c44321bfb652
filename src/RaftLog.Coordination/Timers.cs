using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Coordination;

/// <summary>
/// A coordinator's timers; the caller supplies the time. Timers fire in deadline order, and ties fire in the order they
/// were set.
/// </summary>
/// <remarks>
/// Every heartbeat resets a session timer, which rarely fires. So postponing a timer only records the new deadline, and
/// the heap is updated lazily when the old deadline passes. The heap thus holds about one element per timer, regardless
/// of how often timers are reset.
/// </remarks>
/// <typeparam name="TKey">The key that identifies a timer.</typeparam>
internal sealed class Timers<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Setting> _settings = [];
    private readonly PriorityQueue<TKey, (long DueMs, long Order)> _heap = new();
    private long _order;

    internal int Count => _settings.Count;

    /// <summary>
    /// The next time to check, in ms of uptime; null if nothing is queued. May be earlier than the first deadline, but
    /// never later.
    /// </summary>
    internal long? NextMs => _heap.TryPeek(out _, out var first) ? first.DueMs : null;

    /// <summary>Sets a timer, replacing any previous deadline.</summary>
    internal void Set(in TKey timer, long dueMs)
    {
        var setting = new Setting(dueMs, _order++);
        var isQueued = _settings.TryGetValue(timer, out var before) && before.DueMs <= dueMs;
        _settings[timer] = setting;
        if (!isQueued)
            _heap.Enqueue(timer, (dueMs, setting.Order));
    }

    internal void Cancel(in TKey timer) => _settings.Remove(timer);

    internal bool IsSet(in TKey timer) => _settings.ContainsKey(timer);

    internal bool TryTakeDue(long nowMs, [MaybeNullWhen(false)] out TKey due)
    {
        due = default;
        while (_heap.TryPeek(out var timer, out var place) && place.DueMs <= nowMs)
        {
            _heap.Dequeue();
            if (!_settings.TryGetValue(timer, out var setting))
                continue;
            if (setting.DueMs > place.DueMs)
            {
                // The timer was postponed. Requeue it, because other timers may be due first.
                _heap.Enqueue(timer, (setting.DueMs, setting.Order));
                continue;
            }

            _settings.Remove(timer);
            due = timer;
            return true;
        }

        return false;
    }

    private readonly record struct Setting(long DueMs, long Order);
}

using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Coordination;

/// <summary>
/// A coordinator's timers, on a clock that arrives as an argument: the earliest first, those of one moment in the order they were set.
/// </summary>
/// <remarks>
/// A session timer is set anew by every heartbeat and hardly ever fires, so setting one later only notes the new time; the heap learns of it
/// when the old time comes. It therefore holds about one element per timer, however often they are set.
/// </remarks>
/// <typeparam name="TKey">What tells one timer from another.</typeparam>
internal sealed class Timers<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Setting> _settings = [];
    private readonly PriorityQueue<TKey, (long DueMs, long Order)> _heap = new();
    private long _order;

    /// <summary>How many timers are set.</summary>
    internal int Count => _settings.Count;

    /// <summary>
    /// When to look again, in ms of uptime; null when no timer is set. May be earlier than the first timer, never later.
    /// </summary>
    internal long? NextMs => _heap.TryPeek(out _, out var first) ? first.DueMs : null;

    /// <summary>Sets a timer, in place of an earlier setting of the same.</summary>
    internal void Set(in TKey timer, long dueMs)
    {
        var setting = new Setting(dueMs, _order++);
        var isQueued = _settings.TryGetValue(timer, out var before) && before.DueMs <= dueMs;
        _settings[timer] = setting;
        if (!isQueued) _heap.Enqueue(timer, (dueMs, setting.Order));
    }

    /// <summary>Takes a timer back, if it is set.</summary>
    internal void Cancel(in TKey timer) => _settings.Remove(timer);

    /// <summary>Whether a timer is set.</summary>
    internal bool IsSet(in TKey timer) => _settings.ContainsKey(timer);

    /// <summary>Takes the next timer whose time has come.</summary>
    internal bool TryTakeDue(long nowMs, [MaybeNullWhen(false)] out TKey due)
    {
        due = default;
        while (_heap.TryPeek(out var timer, out var place) && place.DueMs <= nowMs)
        {
            _heap.Dequeue();
            if (!_settings.TryGetValue(timer, out var setting)) continue;
            if (setting.DueMs > place.DueMs)
            {
                // Set later meanwhile: others may be due before it.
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

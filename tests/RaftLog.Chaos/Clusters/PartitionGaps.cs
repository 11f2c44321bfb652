using System.Diagnostics;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// The longest time each partition went without an acknowledgement, since the last look. Thread-safe.
/// </summary>
internal sealed class PartitionGaps(int partitions)
{
    private readonly Lock _gate = new();
    private readonly long[] _last = new long[partitions];
    private readonly long[] _longest = new long[partitions];
    private readonly int[] _acks = new int[partitions];

    internal void OnAcknowledged(int partition)
    {
        var now = Stopwatch.GetTimestamp();
        lock (_gate)
        {
            if (_last[partition] != 0)
                _longest[partition] = Math.Max(_longest[partition], now - _last[partition]);
            _last[partition] = now;
            _acks[partition]++;
        }
    }

    /// <summary>Forgets gaps that are over; one that is going on counts from its beginning.</summary>
    internal void Restart()
    {
        lock (_gate)
        {
            Array.Clear(_longest);
            Array.Clear(_acks);
        }
    }

    /// <summary>Counts acknowledgements anew, and forgets no gap.</summary>
    internal void Count()
    {
        lock (_gate)
            Array.Clear(_acks);
    }

    /// <summary>The longest gap that is over, on any of these partitions.</summary>
    internal TimeSpan Longest(IEnumerable<int> of)
    {
        lock (_gate)
            return Stopwatch.GetElapsedTime(0, of.Select(p => _longest[p]).DefaultIfEmpty().Max());
    }

    /// <summary>True when each of these partitions was acknowledged at least so often since the restart.</summary>
    internal bool AllAcknowledged(IEnumerable<int> of, int times)
    {
        lock (_gate)
            return of.All(p => _acks[p] >= times);
    }
}

using System.Diagnostics;

namespace RaftLog.Chaos.Clusters;

/// <summary>Tracks each partition's longest gap between acknowledgements since the last reset. Thread-safe.</summary>
internal sealed class PartitionGaps(int partitions)
{
    private readonly Lock _gate = new();
    private readonly long[] _last = new long[partitions];
    private readonly long[] _longest = new long[partitions];
    private readonly int[] _acks = new int[partitions];

    /// <summary>Each partition's acknowledgements since the last reset.</summary>
    internal int[] Acknowledgements
    {
        get
        {
            lock (_gate)
                return [.. _acks];
        }
    }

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

    /// <summary>Discards completed gaps. An ongoing gap still counts from its start.</summary>
    internal void Restart()
    {
        lock (_gate)
        {
            Array.Clear(_longest);
            Array.Clear(_acks);
        }
    }

    /// <summary>Resets the acknowledgement counts and keeps the gaps.</summary>
    internal void Count()
    {
        lock (_gate)
            Array.Clear(_acks);
    }

    /// <summary>Returns the longest completed gap on any of the given partitions.</summary>
    internal TimeSpan Longest(IEnumerable<int> of)
    {
        lock (_gate)
            return Stopwatch.GetElapsedTime(0, of.Select(p => _longest[p]).DefaultIfEmpty().Max());
    }

    /// <summary>
    /// True when each given partition has had at least <paramref name="times"/> acknowledgements since the last reset.
    /// </summary>
    internal bool AllAcknowledged(IEnumerable<int> of, int times)
    {
        lock (_gate)
            return of.All(p => _acks[p] >= times);
    }
}

using RaftLog.Client;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>
/// Divides a broker's memory for mirrors: one half for the responses of all fetchers, and one half for uncommitted
/// batches. Thread-safe.
/// </summary>
internal sealed class CopyMemory(int bytesMax)
{
    internal const int ResponseBytesMin = 64 << 10;

    internal const int ResponseBytesMax = 8 << 20;

    private int _fetchers;

    internal MemoryBudget Uncommitted { get; } = new(bytesMax / 2);

    internal int ResponseBytes =>
        Math.Clamp(bytesMax / 2 / Math.Max(1, Volatile.Read(ref _fetchers)), ResponseBytesMin, ResponseBytesMax);

    internal void AddFetchers(int count) => Interlocked.Add(ref _fetchers, count);
}

/// <summary>Limits the rate at which a broker fetches from one source. Thread-safe.</summary>
internal sealed class CopyRate(TimeProvider time)
{
    private const int ResponsesPerSecond = 4;

    private readonly Lock _gate = new();
    private long _bytesPerSecondMax;
    private double _owedBytes;
    private long _updatedAt = time.GetTimestamp();

    /// <summary>The response size that keeps bursts short.</summary>
    internal int ResponseBytes =>
        Volatile.Read(ref _bytesPerSecondMax) is > 0 and var rate
            ? (int)Math.Clamp(rate / ResponsesPerSecond, CopyMemory.ResponseBytesMin, int.MaxValue)
            : int.MaxValue;

    /// <summary>Sets the limit; 0 for none.</summary>
    internal void Limit(long bytesPerSecondMax) => Volatile.Write(ref _bytesPerSecondMax, bytesPerSecondMax);

    /// <summary>Counts fetched bytes, and returns the time until the next fetch is within the limit.</summary>
    internal TimeSpan Add(long bytes)
    {
        lock (_gate)
        {
            var (rate, now) = (_bytesPerSecondMax, time.GetTimestamp());
            _owedBytes =
                rate == 0
                    ? 0
                    : Math.Max(0, _owedBytes - (rate * time.GetElapsedTime(_updatedAt, now).TotalSeconds)) + bytes;
            _updatedAt = now;
            return rate == 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(_owedBytes / rate);
        }
    }
}

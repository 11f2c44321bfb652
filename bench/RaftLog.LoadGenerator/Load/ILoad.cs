using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Load;

/// <summary>One run's work on one topic.</summary>
internal interface ILoad : IAsyncDisposable
{
    /// <summary>Records that are acknowledged, or read, by the last <see cref="DriveAsync"/>.</summary>
    long Records { get; }

    /// <summary>The latencies of the last <see cref="DriveAsync"/>.</summary>
    Latencies Latencies { get; }

    /// <summary>Runs the load for the duration, then waits for outstanding acknowledgements.</summary>
    Task DriveAsync(TimeSpan duration);

    /// <summary>Verifies that every acknowledged record is stored unchanged, and returns their count.</summary>
    /// <exception cref="IOException">A record is missing or differs.</exception>
    Task<long> VerifyAsync();
}

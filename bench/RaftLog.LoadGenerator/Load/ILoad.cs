using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Load;

/// <summary>One run's work on one topic.</summary>
internal interface ILoad : IAsyncDisposable
{
    /// <summary>Records that are acknowledged, or read, by the last <see cref="DriveAsync"/>.</summary>
    long Records { get; }

    /// <summary>Of the last <see cref="DriveAsync"/>.</summary>
    Latencies Latencies { get; }

    /// <summary>Works until the time is over and everything that was sent is acknowledged.</summary>
    Task DriveAsync(TimeSpan duration);

    /// <summary>
    /// Checks that everything that was ever acknowledged is there, as it was sent; how many records that were.
    /// </summary>
    /// <exception cref="IOException">It is not.</exception>
    Task<long> VerifyAsync();
}

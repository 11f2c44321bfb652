using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>The threads on which a broker waits for its disk. Disposing finishes their work and stops them.</summary>
internal interface IDiskThreads : IDisposable
{
    /// <summary>Writes and fsyncs the logs and the state journal.</summary>
    IFlushScheduler Flusher { get; }

    /// <summary>Runs the disk probe apart, so that it measures the disk and not the flusher's queue.</summary>
    IFlushScheduler ProbeFlusher { get; }

    IIoScheduler Io { get; }

    /// <summary>Runs the pump rounds that may truncate a log.</summary>
    IIoScheduler Truncations { get; }

    /// <summary>The number of extra threads that may open replicas; zero to use only the calling thread.</summary>
    int OpenersMax { get; }

    /// <summary>Finishes the work of <see cref="Io"/> and <see cref="Flusher"/>, which then accept no more.</summary>
    void Drain();
}

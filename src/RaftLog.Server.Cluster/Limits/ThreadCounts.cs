using RaftLog.Server.Configuration;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>The numbers of a broker's threads and replication connections (docs/operating/sizing.md).</summary>
/// <param name="Socket">The threads that serve accepted connections.</param>
/// <param name="Flush">The threads that write and fsync logs.</param>
/// <param name="Commit">The flush threads that may share one commit of the WAL.</param>
/// <param name="Read">The threads that read and delete segments.</param>
/// <param name="ReplicationConnections">The replication lanes to each peer.</param>
internal sealed record ThreadCounts(int Socket, int Flush, int Commit, int Read, int ReplicationConnections)
{
    private const int ThreadsMax = 64;

    /// <summary>The memory budget that pays for the buffers of one CPU's disk threads and connections.</summary>
    private const long BytesPerCpu = 64 << 20;

    internal static ThreadCounts Of(BrokerOptions options, int cpus, long? memoryBytes)
    {
        var affordable = (int)Math.Min(cpus, Math.Max(2, memoryBytes / BytesPerCpu ?? cpus));
        var flush = options.Storage.FlushThreads ?? Math.Min(4 * affordable, ThreadsMax);
        return new ThreadCounts(
            Socket: ((options.Network.Threads ?? Math.Min(cpus, ThreadsMax)) + 1) / 2 * 2,
            Flush: flush,
            Commit: Math.Max(1, Math.Min(cpus, flush) / 2),
            Read: options.Storage.ReadThreads ?? Math.Clamp(2 * affordable, 4, ThreadsMax),
            ReplicationConnections: options.Cluster.ReplicationConnections ?? Math.Clamp(affordable / 4, 1, 8)
        );
    }
}

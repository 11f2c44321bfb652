using Microsoft.Extensions.Logging;
using RaftLog.Net;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>The limits of one broker, determined once at its start.</summary>
internal sealed record ResourceLimits(FileBudget Files, MemoryBudget Memory, ThreadCounts Threads)
{
    internal ConnectionLimit ClientConnections => Lower(Files.ClientConnections, Memory.Connections);

    internal ConnectionLimit AdminConnections => Lower(Files.AdminConnections, Memory.Connections / 16);

    internal ConnectionLimit PeerConnections => OfFiles(Files.PeerConnections);

    /// <summary>Raises the soft limit on open files, and divides the process's limits between its brokers.</summary>
    internal static ResourceLimits Detect(BrokerOptions options, int brokersInProcess)
    {
        var files = (int)Math.Min(OpenFileLimit.Raise() ?? ulong.MaxValue, FileBudget.LimitMax);
        long?[] memory = [options.Memory, ContainerMemory.ReadLimit() / brokersInProcess];
        var usesTls = options.Listeners.Any(static listener => listener.Security.IsEncrypted());
        var threads = ThreadCounts.Of(options, Environment.ProcessorCount, memory.Min());
        return new ResourceLimits(
            new FileBudget(files / brokersInProcess) { PollerFiles = SocketTransport.PollerFiles(threads.Socket) },
            new MemoryBudget(memory.Min(), usesTls),
            threads
        );
    }

    internal void Report(ILogger logger)
    {
        Log.FileBudget(
            logger,
            Files.Limit,
            Files.SegmentFiles,
            Files.ClientConnections,
            Files.AdminConnections,
            Files.PeerConnections
        );
        Log.Threads(
            logger,
            Environment.ProcessorCount,
            Threads.Socket,
            Threads.Flush,
            Threads.Read,
            Threads.ReplicationConnections
        );
        if (Memory.Bytes is { } bytes)
            Log.MemoryBudget(logger, bytes >> 20, Memory.Connections, Memory.RequestBytes >> 20);
        else
            Log.NoMemoryBudget(logger);
    }

    private static ConnectionLimit Lower(int byFiles, int byMemory) =>
        byMemory < byFiles ? new(byMemory, "the memory budget") : OfFiles(byFiles);

    private static ConnectionLimit OfFiles(int count) => new(count, "the limit on open files (ulimit -n, LimitNOFILE)");
}

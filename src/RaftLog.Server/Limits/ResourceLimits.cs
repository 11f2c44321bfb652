using Microsoft.Extensions.Logging;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Limits;

/// <summary>The limits of one broker, determined once at its start.</summary>
internal sealed record ResourceLimits(FileBudget Files)
{
    internal ConnectionLimit ClientConnections => OfFiles(Files.ClientConnections);

    internal ConnectionLimit AdminConnections => OfFiles(Files.AdminConnections);

    internal ConnectionLimit PeerConnections => OfFiles(Files.PeerConnections);

    /// <summary>Raises the soft limit on open files, and divides the process's limits between its brokers.</summary>
    internal static ResourceLimits Detect(int brokersInProcess)
    {
        var files = (int)Math.Min(OpenFileLimit.Raise() ?? ulong.MaxValue, FileBudget.LimitMax);
        return new ResourceLimits(new FileBudget(files / brokersInProcess));
    }

    internal void Report(ILogger logger)
    {
        Log.FileBudget(logger, Files.Limit, Files.SegmentFiles, Files.ClientConnections, Files.AdminConnections, Files.PeerConnections);
    }

    private static ConnectionLimit OfFiles(int count) => new(count, "the limit on open files (ulimit -n, LimitNOFILE)");
}

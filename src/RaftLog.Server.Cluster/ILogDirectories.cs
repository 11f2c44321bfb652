using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Cluster;

/// <summary>This broker's disk usage, for DescribeLogDirs. Values may be a few seconds old.</summary>
internal interface ILogDirectories
{
    /// <summary>The data directory's absolute path.</summary>
    string Path { get; }

    /// <summary>Size and free bytes of its filesystem; -1 when unknown. Does not block.</summary>
    (long TotalBytes, long UsableBytes) Space { get; }

    /// <summary>The replicas in the data directory.</summary>
    IEnumerable<Partition> Partitions { get; }
}

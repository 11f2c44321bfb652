using Microsoft.Extensions.Logging;
using RaftLog.Coordination;
using RaftLog.Primitives;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Coordinators;

/// <summary>What a coordinator works with.</summary>
internal sealed record CoordinatorServices
{
    public required IClusterMetadata Cluster { get; init; }

    public required IPartitionLookup Partitions { get; init; }

    public required IBlockingThreads Blocking { get; init; }

    public required PayloadPool Payloads { get; init; }

    public required DeadlineWheel Deadlines { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Whether the clock's date can be believed at the moment.</summary>
    public Func<bool> IsDateTrusted { get; init; } = static () => true;

    public required ILogger Logger { get; init; }

    /// <summary>Now, on both clocks.</summary>
    internal Moment Now => new(Time.GetUtcNow().ToUnixTimeMilliseconds(), Time.GetTimestamp() / (Time.TimestampFrequency / 1000)) { IsDateTrusted = IsDateTrusted() };
}

using Microsoft.Extensions.Logging;
using RaftLog.Coordination;
using RaftLog.Primitives;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.CoordinatorRuntime;

internal sealed record CoordinatorServices
{
    public required IClusterMetadata Cluster { get; init; }

    public required IPartitionLookup Partitions { get; init; }

    /// <summary>By default, reads only the partitions that this broker leads.</summary>
    public LeaderOffsetFetcher HighWatermarks
    {
        get => field ??= new(Cluster, Partitions, new NoPeerCalls(Time));
        init;
    }

    public required IBlockingThreads Blocking { get; init; }

    public required PayloadPool Payloads { get; init; }

    public required DeadlineWheel Deadlines { get; init; }

    public required TimeProvider Time { get; init; }

    public RandomSource Random { get; init; } = RandomSource.System;

    /// <summary>Whether the wall clock can currently be trusted.</summary>
    public Func<bool> IsDateTrusted { get; init; } = static () => true;

    /// <summary>The time for which a deleted topic can be restored; zero without an object store.</summary>
    public TimeSpan DeletedTopicRetention { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>The current wall-clock and monotonic time.</summary>
    internal DecisionTime Now =>
        new(Time.GetUtcNow().ToUnixTimeMilliseconds(), Time.GetTimestamp() / (Time.TimestampFrequency / 1000))
        {
            IsDateTrusted = IsDateTrusted(),
        };
}

using Microsoft.Extensions.Logging;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.Mirroring;

/// <summary>The parts of the broker that all mirrors use.</summary>
internal sealed record MirrorServices
{
    public required IClusterMetadata Cluster { get; init; }

    public required IPartitionLookup Partitions { get; init; }

    public required RegistryService Schemas { get; init; }

    /// <summary>The APIs that this broker advertises.</summary>
    public required IReadOnlyList<ApiVersionsResponse.ApiVersion> Apis { get; init; }

    public required PayloadPool Payloads { get; init; }

    /// <summary>The limit on the bytes that are fetched and not yet committed.</summary>
    public required int MemoryBytesMax { get; init; }

    /// <summary>The largest batch that the brokers can replicate and serve.</summary>
    public required int BatchBytesMax { get; init; }

    /// <inheritdoc cref="MetadataMachine.Limits"/>
    public required PlacementLimits PlacementLimits { get; init; }

    /// <summary>The clock for timeouts and pauses.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>The clock for times that are stored.</summary>
    public required TimeProvider Calendar { get; init; }

    public required RandomSource Random { get; init; }

    /// <summary>Null selects sockets.</summary>
    public ISourceNetwork? Network { get; init; }

    public required ILogger Logger { get; init; }

    internal long NowMs => Calendar.GetUtcNow().ToUnixTimeMilliseconds();
}

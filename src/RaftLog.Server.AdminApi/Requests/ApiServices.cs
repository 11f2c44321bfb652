using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.Mirroring;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.AdminApi.Requests;

internal sealed record ApiServices
{
    public required IClusterMetadata Cluster { get; init; }

    public required IMetadataQuorum Quorum { get; init; }

    public required Leadership Leadership { get; init; }

    public required GroupCoordinator Groups { get; init; }

    public required TransactionCoordinator Transactions { get; init; }

    public required SecurityPolicy Security { get; init; }

    public required RegistryService Schemas { get; init; }

    public required CallerFactory Callers { get; init; }

    /// <summary>Sends Kafka requests to brokers on behalf of the caller.</summary>
    public required ClientCalls Calls { get; init; }

    /// <summary>Collects data from all brokers that the Kafka protocol does not expose.</summary>
    public required BrokerReports Reports { get; init; }

    /// <summary>Lists and discards corrupt ranges on a leader.</summary>
    public required CorruptionCalls Corruption { get; init; }

    public required BackupCalls Backups { get; init; }

    public required MirrorService Mirrors { get; init; }

    /// <summary>Asks partition leaders for the inputs of lag figures.</summary>
    public required GroupMetricsSource Lags { get; init; }

    public required BulkLimits Bulk { get; init; }

    /// <summary>The maximum decompressed size of a batch that the record browser reads.</summary>
    public required int DecompressedBytesMax { get; init; }

    public required TimeProvider Time { get; init; }

    public required RandomSource Random { get; init; }

    /// <summary>The clock for record timestamps and transaction ages.</summary>
    public required TimeProvider Calendar { get; init; }

    /// <summary>The current Unix time in milliseconds, by <see cref="Calendar"/>.</summary>
    internal long NowMs => Calendar.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The current metadata image. Read it once per request.</summary>
    internal MetadataImage Image => Cluster.Image;
}

using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Handlers;

namespace RaftLog.Server.AdminApi;

/// <summary>The dependencies of the admin API's handlers.</summary>
/// <param name="Handlers">The services shared with the Kafka request handlers.</param>
/// <param name="Calls">Sends Kafka requests to brokers on behalf of the caller.</param>
/// <param name="Reports">Collects data from all brokers that the Kafka protocol does not expose.</param>
/// <param name="Corruption">Lists and discards corrupt ranges on a leader.</param>
/// <param name="HighWatermarks">Looks up partition end offsets.</param>
/// <param name="Bulk">Bounds large requests.</param>
internal sealed record ApiServices(HandlerServices Handlers, ClientCalls Calls, BrokerReports Reports, CorruptionCalls Corruption, HighWatermarkFetcher HighWatermarks, BulkLimits Bulk)
{
    /// <summary>The current metadata image. Read it once per request.</summary>
    internal MetadataImage Image => Handlers.Cluster.Image;
}

using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Asking;
using RaftLog.Server.Cluster;
using RaftLog.Server.Handlers;

namespace RaftLog.Server.AdminApi;

/// <summary>What the API answers from.</summary>
/// <param name="Handlers">What the handlers of Kafka's protocol have.</param>
/// <param name="Calls">Has a broker handle a Kafka request in the caller's name.</param>
/// <param name="Reports">Asks all brokers for what Kafka's protocol has no words for.</param>
/// <param name="Corruption">Lists and discards corrupt ranges on a leader.</param>
/// <param name="Ends">Finds the ends of partitions.</param>
/// <param name="Bulk">Bounds large requests.</param>
internal sealed record ApiServices(HandlerServices Handlers, ClientCalls Calls, BrokerReports Reports, CorruptionCalls Corruption, PartitionEnds Ends, BulkLimits Bulk)
{
    /// <summary>The metadata now; take it once for each request.</summary>
    internal MetadataImage Image => Handlers.Cluster.Image;
}

using RaftLog.Protocol;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.Handlers.Transactions;

/// <summary>The API table entries for transactions.</summary>
/// <remarks>All are concurrent, because a producer waits for each response before sending its next request.</remarks>
internal static class TransactionApis
{
    /// <summary>One row per API of this folder.</summary>
    internal static IEnumerable<ServedApi> Rows(HandlerServices services) =>
    [
        Row(ApiKey.AddPartitionsToTxn, new AddPartitionsToTxnHandler(services), OnId(Write), new(Write, AclResource.Topic), new(ClusterAction, AclResource.Cluster)),
        Row(ApiKey.AddOffsetsToTxn, new AddOffsetsToTxnHandler(services), OnId(Write), new(Read, AclResource.Group)),
        Row(ApiKey.EndTxn, new EndTxnHandler(services), OnId(Write)),
        Row(ApiKey.WriteTxnMarkers, new WriteTxnMarkersHandler(services), new(Alter, AclResource.Cluster), new(ClusterAction, AclResource.Cluster)),
        Row(ApiKey.DescribeTransactions, new DescribeTransactionsHandler(services), OnId(Describe), new(Describe, AclResource.Topic)),
        Row(ApiKey.ListTransactions, new ListTransactionsHandler(services), OnId(Describe)),
    ];

    /// <summary>A permission on the transactional id.</summary>
    internal static AccessCheck OnId(AclOperation operation) => new(operation, AclResource.TransactionalId);

    private static ServedApi Row(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);
}

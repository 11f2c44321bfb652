using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>The API table entries for transactions.</summary>
/// <remarks>
/// The broker need not order these requests, because a producer waits for each response before sending its next
/// request. All therefore use <c>RequestOrder.Concurrent</c>.
/// </remarks>
internal static class TransactionApis
{
    /// <summary>Returns the API table entries for the handlers in this folder.</summary>
    internal static IEnumerable<ServedApi> Rows(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var logger = services.Logger;
        var transactions = services.Transactions;
        return
        [
            Row(
                ApiKey.AddPartitionsToTxn,
                new AddPartitionsToTxnHandler(authorizer, cluster, transactions, logger),
                OnId(Write),
                new(Write, AclResource.Topic),
                new(ClusterAction, AclResource.Cluster)
            ),
            Row(
                ApiKey.AddOffsetsToTxn,
                new AddOffsetsToTxnHandler(authorizer, services.Groups, transactions, logger),
                OnId(Write),
                new(Read, AclResource.Group)
            ),
            Row(ApiKey.EndTxn, new EndTxnHandler(authorizer, cluster, transactions, logger), OnId(Write)),
            Row(
                ApiKey.WriteTxnMarkers,
                new WriteTxnMarkersHandler(authorizer, cluster, transactions, services.Calendar, logger),
                new(Alter, AclResource.Cluster),
                new(ClusterAction, AclResource.Cluster)
            ),
            Row(
                ApiKey.DescribeTransactions,
                new DescribeTransactionsHandler(authorizer, transactions, logger),
                OnId(Describe),
                new(Describe, AclResource.Topic)
            ),
            Row(
                ApiKey.ListTransactions,
                new ListTransactionsHandler(authorizer, transactions, services.Patterns, services.Calendar, logger),
                OnId(Describe)
            ),
        ];
    }

    /// <summary>A permission on the transactional id.</summary>
    internal static AccessCheck OnId(AclOperation operation) => new(operation, AclResource.TransactionalId);

    private static ServedApi Row(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);
}

using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using static RaftLog.Protocol.AclOperation;
using static RaftLog.Server.KafkaApi.Requests.ServedApi;
using static RaftLog.Server.Security.Authorization.AccessCheck;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>The API table entries for transactions.</summary>
/// <remarks>
/// The broker need not order these requests, because a producer waits for each response before sending its next
/// request. All therefore use <c>RequestOrder.Concurrent</c>.
/// </remarks>
internal static class TransactionApis
{
    internal static IEnumerable<ServedApi> Rows(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var logger = services.Logger;
        var transactions = services.Transactions;
        return
        [
            Concurrent(
                ApiKey.AddPartitionsToTxn,
                new AddPartitionsToTxnHandler(authorizer, cluster, transactions, logger),
                OnTransactionalId(Write),
                OnTopic(Write),
                OnCluster(ClusterAction)
            ),
            Concurrent(
                ApiKey.AddOffsetsToTxn,
                new AddOffsetsToTxnHandler(authorizer, services.Groups, transactions, logger),
                OnTransactionalId(Write),
                OnGroup(Read)
            ),
            Concurrent(
                ApiKey.EndTxn,
                new EndTxnHandler(authorizer, cluster, transactions, logger),
                OnTransactionalId(Write)
            ),
            Concurrent(
                ApiKey.WriteTxnMarkers,
                new WriteTxnMarkersHandler(authorizer, cluster, transactions, services.Calendar, logger),
                OnCluster(Alter),
                OnCluster(ClusterAction)
            ),
            Concurrent(
                ApiKey.DescribeTransactions,
                new DescribeTransactionsHandler(authorizer, transactions, logger),
                OnTransactionalId(Describe),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.ListTransactions,
                new ListTransactionsHandler(authorizer, transactions, services.Patterns, services.Calendar, logger),
                OnTransactionalId(Describe)
            ),
        ];
    }
}

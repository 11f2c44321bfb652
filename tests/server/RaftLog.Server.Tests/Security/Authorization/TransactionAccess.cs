using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;
using RaftLog.Server.Tests.CoordinatorRuntime.Groups;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using static RaftLog.Protocol.AclOperation;
using static RaftLog.Server.Tests.Security.Authorization.AccessTable;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>
/// The transaction rows of the <see cref="AccessTable"/>. Their producer does not own the transactional id, so
/// authorized requests get a coordinator error.
/// </summary>
internal static class TransactionAccess
{
    /// <summary>A transactional id with a transaction on the table's topic.</summary>
    internal const string Ongoing = "checkout";

    private const string NoId = nameof(ErrorCode.TransactionalIdAuthorizationFailed);
    private const string NotTheOwner = nameof(ErrorCode.InvalidProducerIdMapping);
    private const string NoPartition = nameof(ErrorCode.UnknownTopicOrPartition);

    private static readonly ProducerIdentity UnknownProducer = new(987_654, 0);

    internal static IEnumerable<AccessCase> Cases() =>
        [
            new(
                "find a transaction's coordinator",
                ApiKey.FindCoordinator,
                4,
                _ => TransactionRequests.Find(Ongoing),
                "",
                OnId(Describe)
            ),
            new(
                "start a transactional producer",
                ApiKey.InitProducerId,
                4,
                _ => TransactionRequests.Init("started"),
                "",
                OnId(Write, "started")
            ),
            new(
                "produce in a transaction",
                ApiKey.Produce,
                9,
                _ => TransactionRequests.Produce(Ongoing, UnknownProducer, Topic, 0, "a"),
                NotTheOwner,
                OnId(Write),
                OnTopic(Write)
            ),
            new(
                "add partitions to a transaction",
                ApiKey.AddPartitionsToTxn,
                3,
                _ => TransactionRequests.Add(Ongoing, UnknownProducer, Topic),
                NotTheOwner,
                OnId(Write),
                OnTopic(Write)
            ),
            new(
                "verify a transaction as a broker",
                ApiKey.AddPartitionsToTxn,
                5,
                _ => TransactionRequests.Verify(Ongoing, UnknownProducer, Topic),
                NotTheOwner,
                OnCluster(ClusterAction)
            ),
            new(
                "add offsets to a transaction",
                ApiKey.AddOffsetsToTxn,
                3,
                _ => TransactionRequests.AddOffsets(Ongoing, UnknownProducer, Group),
                NotTheOwner,
                OnId(Write),
                OnGroup(Read)
            ),
            new(
                "commit offsets in a transaction",
                ApiKey.TxnOffsetCommit,
                3,
                _ => OffsetProducer.Request(Ongoing, UnknownProducer, Group, Topic, 1),
                NotTheOwner,
                OnId(Write),
                OnGroup(Read),
                OnTopic(Read)
            ),
            new(
                "end a transaction",
                ApiKey.EndTxn,
                3,
                _ => TransactionRequests.End(Ongoing, UnknownProducer, commits: true),
                NotTheOwner,
                OnId(Write)
            ),
            new(
                "abort a transaction as an operator",
                ApiKey.WriteTxnMarkers,
                1,
                _ => TransactionRequests.Marker(UnknownProducer, "nowhere"),
                NoPartition,
                OnCluster(Alter)
            ),
            new(
                "abort a transaction as a broker",
                ApiKey.WriteTxnMarkers,
                1,
                _ => TransactionRequests.Marker(UnknownProducer, "nowhere"),
                NoPartition,
                OnCluster(ClusterAction)
            ),
            new(
                "describe a transaction",
                ApiKey.DescribeTransactions,
                0,
                _ => new DescribeTransactionsRequest { TransactionalIds = [Ongoing] },
                Topic,
                OnId(Describe),
                OnTopic(Describe, Topic, "")
            )
            {
                Sees = static response =>
                    ResponseInspector.ErrorsIn(response)
                    + ((DescribeTransactionsResponse)response)
                        .TransactionStates.Single()
                        .Topics.SingleOrDefault()
                        ?.Topic,
            },
            new(
                "list transactions",
                ApiKey.ListTransactions,
                0,
                _ => new ListTransactionsRequest(),
                Ongoing,
                OnId(Describe, Ongoing, "")
            )
            {
                Sees = static response =>
                    string.Join(
                        ' ',
                        ((ListTransactionsResponse)response).TransactionStates.Select(static row => row.TransactionalId)
                    ),
            },
        ];

    private static AccessNeed OnId(AclOperation operation, string name = Ongoing, string without = NoId) =>
        new(new AccessCheck(operation, AclResource.TransactionalId), name, without);
}

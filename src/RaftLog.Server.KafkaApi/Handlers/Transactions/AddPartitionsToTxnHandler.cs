using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using TopicResult = RaftLog.Protocol.Messages.AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult;
using Transaction = RaftLog.Protocol.Messages.AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>AddPartitionsToTxn (key 24), versions 0-5.</summary>
/// <remarks>
/// Adds all partitions or none (KP-48). v2 adds PRODUCER_FENCED; v3 is flexible; v4 adds multiple transactions and
/// verify-only, requiring ClusterAction; v5 adds TRANSACTION_ABORTABLE. Divergences from Kafka: the request waits for
/// the previous transaction to complete, and verification fails for all partitions if any is not in the transaction.
/// </remarks>
internal sealed class AddPartitionsToTxnHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    TransactionService transactions,
    ILogger logger
) : AsyncRequestHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(logger)
{
    private const short InterBrokerFromVersion = 4;

    protected override async Task<AddPartitionsToTxnResponse> ProcessAsync(
        RequestContext context,
        AddPartitionsToTxnRequest request
    )
    {
        if (context.Version < InterBrokerFromVersion)
        {
            return Producers.MayUseTransactionalId(authorizer, context, request.V3AndBelowTransactionalId)
                ? new AddPartitionsToTxnResponse
                {
                    ResultsByTopicV3AndBelow = await JoinAsync(context, SingleTransactionOf(request)),
                }
                : BuildErrorResponse(context, request, ErrorCode.TransactionalIdAuthorizationFailed);
        }

        if (!authorizer.AllowsCluster(context, AclOperation.ClusterAction))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var response = new AddPartitionsToTxnResponse();
        foreach (var requested in request.Transactions)
            response.ResultsByTransaction.Add(
                new()
                {
                    TransactionalId = requested.TransactionalId,
                    TopicResults = await JoinAsync(context, requested),
                }
            );
        return response;
    }

    protected override AddPartitionsToTxnResponse BuildErrorResponse(
        RequestContext context,
        AddPartitionsToTxnRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return context.Version < InterBrokerFromVersion
            ? new() { ResultsByTopicV3AndBelow = ResultsOf(SingleTransactionOf(request), _ => error) }
            : new() { ErrorCode = error };
    }

    private static Transaction SingleTransactionOf(AddPartitionsToTxnRequest request) =>
        new()
        {
            TransactionalId = request.V3AndBelowTransactionalId,
            ProducerId = request.V3AndBelowProducerId,
            ProducerEpoch = request.V3AndBelowProducerEpoch,
            Topics = request.V3AndBelowTopics,
        };

    private static List<TopicResult> ResultsOf(Transaction requested, Func<TopicPartition, ErrorCode> errorOf) =>
        requested.Topics.ConvertAll(topic => new TopicResult
        {
            Name = topic.Name,
            ResultsByPartition = topic.Partitions.ConvertAll(
                index => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult
                {
                    PartitionIndex = index,
                    PartitionErrorCode = errorOf(new(topic.Name, index)),
                }
            ),
        });

    private async Task<List<TopicResult>> JoinAsync(RequestContext context, Transaction requested)
    {
        var image = cluster.Image;
        List<TopicPartition> partitions =
        [
            .. requested
                .Topics.SelectMany(
                    static topic => topic.Partitions,
                    static (topic, index) => new TopicPartition(topic.Name, index)
                )
                .Distinct(),
        ];
        var rejected = new Dictionary<TopicPartition, ErrorCode>();
        foreach (var partition in partitions)
        {
            if (Check(context, image, partition) is var error and not ErrorCode.None)
                context.RecordError(rejected[partition] = error);
        }

        if (rejected.Count > 0)
            return ResultsOf(requested, partition =>
                rejected.GetValueOrDefault(partition, ErrorCode.OperationNotAttempted)
            );
        var producer = new ProducerIdentity(requested.ProducerId, requested.ProducerEpoch);
        var response = await transactions.Coordinator.DecideAsync(
            new JoinTransaction(requested.TransactionalId, producer, partitions, Adds: !requested.VerifyOnly)
        );
        context.RecordError(response.Error);
        return ResultsOf(requested, _ => response.Error);
    }

    private ErrorCode Check(RequestContext context, MetadataImage image, TopicPartition partition)
    {
        var mayWrite =
            context.Version >= InterBrokerFromVersion
            || (
                !TopicNames.IsInternal(partition.Topic)
                && authorizer.AllowsTopic(context, AclOperation.Write, partition.Topic)
            );
        if (!mayWrite)
            return ErrorCode.TopicAuthorizationFailed;
        return image.TryGetGroup(partition, out _) ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition;
    }
}

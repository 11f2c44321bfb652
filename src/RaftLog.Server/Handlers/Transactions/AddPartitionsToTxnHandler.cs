using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Transactions;
using Transaction = RaftLog.Protocol.Messages.AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction;
using TopicResult = RaftLog.Protocol.Messages.AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult;

namespace RaftLog.Server.Handlers.Transactions;

/// <summary>AddPartitionsToTxn (key 24), versions 0-5.</summary>
/// <remarks>
/// Adds all partitions or none (KP-48). v2 PRODUCER_FENCED; v3 flexible; v4 multiple transactions and verify-only, requiring ClusterAction; v5
/// TRANSACTION_ABORTABLE. Divergences from Kafka: the request waits for the previous transaction to complete, and verification fails for all
/// partitions if any is not in the transaction.
/// </remarks>
internal sealed class AddPartitionsToTxnHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    TransactionService transactions,
    ILogger logger)
    : AsyncRequestHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(logger)
{
    private const short OfBrokersFromVersion = 4;

    /// <inheritdoc/>
    protected override async Task<AddPartitionsToTxnResponse> AnswerAsync(RequestContext context, AddPartitionsToTxnRequest request)
    {
        if (context.Version < OfBrokersFromVersion)
        {
            return Producers.MayUse(authorizer, transactions, context, request.V3AndBelowTransactionalId)
                ? new AddPartitionsToTxnResponse { ResultsByTopicV3AndBelow = await JoinAsync(context, OnlyOneOf(request)) }
                : Refuse(context, request, ErrorCode.TransactionalIdAuthorizationFailed);
        }

        if (!authorizer.AllowsCluster(context, AclOperation.ClusterAction)) return Refuse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (!transactions.IsOffered) return Refuse(context, request, ErrorCode.TransactionalIdAuthorizationFailed);
        var response = new AddPartitionsToTxnResponse();
        foreach (var asked in request.Transactions)
            response.ResultsByTransaction.Add(new() { TransactionalId = asked.TransactionalId, TopicResults = await JoinAsync(context, asked) });
        return response;
    }

    /// <inheritdoc/>
    protected override AddPartitionsToTxnResponse Refuse(RequestContext context, AddPartitionsToTxnRequest request, ErrorCode error)
    {
        context.Note(error);
        return context.Version < OfBrokersFromVersion ? new() { ResultsByTopicV3AndBelow = ResultsOf(OnlyOneOf(request), _ => error) } : new() { ErrorCode = error };
    }

    private static Transaction OnlyOneOf(AddPartitionsToTxnRequest request) => new()
    {
        TransactionalId = request.V3AndBelowTransactionalId,
        ProducerId = request.V3AndBelowProducerId,
        ProducerEpoch = request.V3AndBelowProducerEpoch,
        Topics = request.V3AndBelowTopics,
    };

    private static List<TopicResult> ResultsOf(Transaction asked, Func<TopicPartition, ErrorCode> errorOf) => asked.Topics.ConvertAll(topic => new TopicResult
    {
        Name = topic.Name,
        ResultsByPartition = topic.Partitions.ConvertAll(index =>
            new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult { PartitionIndex = index, PartitionErrorCode = errorOf(new(topic.Name, index)) }),
    });

    private async Task<List<TopicResult>> JoinAsync(RequestContext context, Transaction asked)
    {
        var image = cluster.Image;
        List<TopicPartition> partitions = [.. asked.Topics.SelectMany(static topic => topic.Partitions, static (topic, index) => new TopicPartition(topic.Name, index)).Distinct()];
        var refused = new Dictionary<TopicPartition, ErrorCode>();
        foreach (var partition in partitions)
        {
            if (Check(context, image, partition) is var error and not ErrorCode.None) context.Note(refused[partition] = error);
        }

        if (refused.Count > 0) return ResultsOf(asked, partition => refused.GetValueOrDefault(partition, ErrorCode.OperationNotAttempted));
        var producer = new ProducerIdentity(asked.ProducerId, asked.ProducerEpoch);
        var answer = await transactions.Coordinator.DecideAsync(new JoinTransaction(asked.TransactionalId, producer, partitions, Adds: !asked.VerifyOnly));
        context.Note(answer.Error);
        return ResultsOf(asked, _ => answer.Error);
    }

    private ErrorCode Check(RequestContext context, MetadataImage image, TopicPartition partition)
    {
        var mayWrite = context.Version >= OfBrokersFromVersion
            || (!TopicNames.IsInternal(partition.Topic) && authorizer.AllowsTopic(context, AclOperation.Write, partition.Topic));
        if (!mayWrite) return ErrorCode.TopicAuthorizationFailed;
        return image.TryGetGroup(partition, out _) ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition;
    }
}

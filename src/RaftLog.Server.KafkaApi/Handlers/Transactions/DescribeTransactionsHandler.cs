using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.Messages.DescribeTransactionsResponse;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>DescribeTransactions (key 65), version 0.</summary>
/// <remarks>
/// KIP-664. Omits topics that the client may not describe. Divergences from Kafka: while markers are being written,
/// partitions that already have their marker are still listed; duplicate ids get a single row.
/// </remarks>
internal sealed class DescribeTransactionsHandler(
    IAuthorizer authorizer,
    TransactionService transactions,
    ILogger logger
) : AsyncRequestHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>(logger)
{
    /// <summary>
    /// The maximum number of concurrent lookups, so that a large request cannot fill the coordinators' mailboxes.
    /// </summary>
    private const int LookupsMax = 256;

    protected override async Task<DescribeTransactionsResponse> ProcessAsync(
        RequestContext context,
        DescribeTransactionsRequest request
    )
    {
        var response = new DescribeTransactionsResponse();
        foreach (var ids in request.TransactionalIds.Distinct().Chunk(LookupsMax))
        {
            foreach (var (id, (stored, error)) in ids.Zip(await Task.WhenAll(ids.Select(id => FindAsync(context, id)))))
                response.TransactionStates.Add(
                    stored is null ? Failed(context, id, error) : RowOf(context, id, stored)
                );
        }

        return response;
    }

    protected override DescribeTransactionsResponse BuildErrorResponse(
        RequestContext context,
        DescribeTransactionsRequest request,
        ErrorCode error
    ) => new() { TransactionStates = request.TransactionalIds.ConvertAll(id => Failed(context, id, error)) };

    private static TransactionStateRow Failed(RequestContext context, string id, ErrorCode error)
    {
        context.RecordError(error);
        return new TransactionStateRow { TransactionalId = id, ErrorCode = error };
    }

    private async Task<(StoredTransaction? Stored, ErrorCode Error)> FindAsync(RequestContext context, string id)
    {
        if (!authorizer.Allows(context, AclOperation.Describe, AclResource.TransactionalId, id))
            return (null, ErrorCode.TransactionalIdAuthorizationFailed);
        if (id.Length == 0)
            return (null, ErrorCode.InvalidRequest);
        var found = await transactions.Coordinator.FindAsync(id);
        return found is (null, ErrorCode.None) ? (null, ErrorCode.TransactionalIdNotFound) : found;
    }

    private TransactionStateRow RowOf(RequestContext context, string id, StoredTransaction stored) =>
        new()
        {
            TransactionalId = id,
            TransactionState = stored.Status.ToString(),
            TransactionTimeoutMs = stored.TimeoutMs,
            TransactionStartTimeMs = stored.StartedMs,
            ProducerId = stored.Producer.Id,
            ProducerEpoch = stored.Producer.Epoch,
            Topics =
            [
                .. stored
                    .Partitions.GroupBy(static partition => partition.Topic, static partition => partition.Partition)
                    .Where(topic => authorizer.AllowsTopic(context, AclOperation.Describe, topic.Key, OnDenial.Omit))
                    .Select(static topic => new TopicData { Topic = topic.Key, Partitions = [.. topic] }),
            ],
        };
}

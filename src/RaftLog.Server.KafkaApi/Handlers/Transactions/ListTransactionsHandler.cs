using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Transactions;

/// <summary>ListTransactions (key 66), versions 0-2.</summary>
/// <remarks>
/// Lists the transactional ids that this broker coordinates; clients query every broker (KIP-664). v1 adds the duration
/// filter (KIP-994); v2 adds the id pattern filter (KIP-1152). Divergences from Kafka: the cost of matching a pattern
/// is bounded.
/// </remarks>
internal sealed class ListTransactionsHandler(
    IAuthorizer authorizer,
    TransactionService transactions,
    PatternQueue patterns,
    TimeProvider calendar,
    ILogger logger
) : AsyncRequestHandler<ListTransactionsRequest, ListTransactionsResponse>(logger)
{
    protected override async Task<ListTransactionsResponse> ProcessAsync(
        RequestContext context,
        ListTransactionsRequest request
    )
    {
        // Filtering every id is too much work for a socket's thread.
        await Task.Yield();
        var filter = new TransactionFilter(request);
        var response = new ListTransactionsResponse { UnknownStateFilters = [.. filter.UnknownStates] };
        var nowMs = calendar.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var (ids, error) in await transactions.Coordinator.ListAsync())
        {
            // Ignore NOT_COORDINATOR: the new leader lists those ids. Any other error, such as a loading shard, would
            // make the list incomplete.
            if (error is not (ErrorCode.None or ErrorCode.NotCoordinator))
                return BuildErrorResponse(context, request, error);
            foreach (var (id, stored) in ids ?? [])
            {
                if (
                    authorizer.Allows(context, AclOperation.Describe, AclResource.TransactionalId, id, OnDenial.Omit)
                    && filter.Matches(stored, nowMs)
                )
                    response.TransactionStates.Add(
                        new()
                        {
                            TransactionalId = id,
                            ProducerId = stored.Producer.Id,
                            TransactionState = stored.Status.ToString(),
                        }
                    );
            }
        }

        if (request.TransactionalIdPattern is not { Length: > 0 } pattern)
            return response;
        var result = await patterns.MatchAsync(
            pattern,
            response.TransactionStates.Select(static row => row.TransactionalId)
        );
        if (result is not { Problem: null })
            return BuildErrorResponse(
                context,
                request,
                result is null ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.InvalidRegularExpression
            );
        var matches = result.Names.ToHashSet(StringComparer.Ordinal);
        response.TransactionStates.RemoveAll(row => !matches.Contains(row.TransactionalId));
        return response;
    }

    protected override ListTransactionsResponse BuildErrorResponse(
        RequestContext context,
        ListTransactionsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new ListTransactionsResponse { ErrorCode = error };
    }
}

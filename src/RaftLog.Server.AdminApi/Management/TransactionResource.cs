using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Handles the <c>transactions</c> routes.</summary>
internal static class TransactionResource
{
    private static readonly ApiParameter State = new("state", "Only transactional ids in this Kafka transaction state.")
    {
        AllowedValues = Enum.GetNames<TransactionStatus>(),
    };

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "transactions",
                "listTransactions",
                "Lists transactional ids, open transactions first",
                json.PageTransactionSummary,
                ListAsync,
                Paging.Search,
                State,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Post(
                "transactions/{transactionalId}/abort",
                "abortTransaction",
                "Aborts an ongoing transaction, and fences its producer",
                json.TransactionAbort,
                json.ChangeReceipt,
                AbortAsync
            ),
        ];

    /// <summary>Lists open transactions first. A coordinator describes at most one page of ids.</summary>
    private static async Task<Page<TransactionSummary>> ListAsync(ApiRequest request)
    {
        var paging = request.PagingBy(Paging.ByName);
        List<NodeId> leaders = request.Image.TryGetTopic(TopicNames.TransactionState, out var topic)
            ? [.. topic.Partitions.Select(partition => CoordinatorOf(request, topic, partition))]
            : [];
        var parts = await Task.WhenAll(
            leaders
                .Where(static leader => !leader.IsNone)
                .Distinct()
                .Select(leader => ListOnAsync(request, leader, paging))
        );

        // A former coordinator lists nothing and reports no error, so stale leaders would hide transactions.
        List<Gap> missing = [.. MetadataLists.StalenessOf(request), .. parts.SelectMany(static part => part.Missing)];
        if (leaders.Count(static leader => leader.IsNone) is > 0 and var leaderless)
            missing.Add(
                new Gap(
                    null,
                    $"Transactions may be missing: there is no leader for {leaderless} of the {leaders.Count} partitions of {TopicNames.TransactionState}."
                )
            );

        // During a coordinator change, two brokers may report the same id.
        var rows = parts.SelectMany(static part => part.Items).DistinctBy(static row => row.Summary.Id);
        var page = paging.PageOf(rows, static row => row.Position, parts.Sum(static part => part.Total), missing);
        return new([.. page.Items.Select(static row => row.Summary)], page.Total, page.NextPageToken, missing);
    }

    /// <summary>Fences the producer with InitProducerId, which makes the coordinator abort the transaction.</summary>
    private static async Task<ChangeReceipt> AbortAsync(ApiRequest request, TransactionAbort abort)
    {
        var id = request.Name;
        request.Caller.Require(ApiKey.InitProducerId, AclOperation.Write, AclResource.TransactionalId, id);
        var failure = $"The transaction of '{id}' cannot be aborted";
        if (!request.Services.Transactions.TryLocate(id, out var partition))
            throw ApiException.Of(ErrorCode.TransactionalIdNotFound, failure);
        if (Leaders.Of(request, partition) is not { IsNone: false } coordinator)
            throw ApiException.Of(ErrorCode.CoordinatorNotAvailable, failure);

        // Describe first, because InitProducerId would create a misspelled id, and would fence an idle producer.
        var current = (await DescribeAsync(request, coordinator, [id])).TransactionStates[0];
        if (current.ErrorCode != ErrorCode.None)
            throw ApiException.Of(current.ErrorCode, failure);
        if (current.TransactionState != nameof(TransactionStatus.Ongoing))
            throw ApiException.Conflict(
                ErrorCode.InvalidTxnState,
                $"{failure}: its state is {current.TransactionState}, not Ongoing."
            );
        if (abort.StartedAt is { } startedAt && startedAt != current.TransactionStartTimeMs)
            throw ApiException.Conflict(
                ErrorCode.InvalidTxnState,
                $"{failure}: it has ended, and the producer has started another transaction."
            );

        var response = await request.Services.Calls.ChangeAsync<InitProducerIdResponse>(
            request.Caller,
            coordinator,
            new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = current.TransactionTimeoutMs },
            version: 4,
            ($"transactionalid {id}", $"abort the transaction and fence producer {current.ProducerId}"),
            static fenced => fenced.ErrorCode
        );
        return response.ErrorCode == ErrorCode.ConcurrentTransactions
            ? throw ApiException.Of(
                response.ErrorCode,
                $"The transaction of '{id}' is still completing",
                "its markers are written when all its partitions accept writes. Check its state in the list."
            )
            : ManagementSteps.ReceiptOf(response.ErrorCode, failure, message: null);
    }

    private static NodeId CoordinatorOf(ApiRequest request, TopicImage topic, PartitionImage partition) =>
        request.Services.Leadership.IsOffline(request.Image, topic, partition)
            ? NodeId.None
            : Leaders.Of(request, topic.GroupOf(partition.Index));

    private static async Task<Page<Listed>> ListOnAsync(ApiRequest request, NodeId coordinator, Paging paging)
    {
        var failure = $"Broker {coordinator} cannot list its transactions";
        try
        {
            var query = new ListTransactionsRequest { StateFilters = request.Text(State) is { } state ? [state] : [] };
            var listed = await request.QueryAsync<ListTransactionsResponse>(coordinator, query, version: 0);
            if (listed.ErrorCode != ErrorCode.None)
                throw ApiException.Of(listed.ErrorCode, failure);
            var search = request.Text(Paging.Search);
            var matches = listed.TransactionStates.FindAll(row => Paging.MatchesSearch(search, row.TransactionalId));
            var positions = paging
                .SelectPageItems(matches, PositionOf)
                .ToDictionary(static row => row.TransactionalId, PositionOf);
            List<Listed> items = [];
            foreach (var row in (await DescribeAsync(request, coordinator, [.. positions.Keys])).TransactionStates)
            {
                if (row.ErrorCode == ErrorCode.None)
                    items.Add(new(positions[row.TransactionalId], Summarize(row, coordinator, request.Services.NowMs)));
                else if (row.ErrorCode != ErrorCode.TransactionalIdNotFound)
                    throw ApiException.Of(row.ErrorCode, failure);
            }

            return new(items, matches.Count, null, []);
        }
        catch (ApiException e)
        {
            return new([], 0, null, [new Gap(coordinator.Value, e.Message)]);
        }
    }

    private static Task<DescribeTransactionsResponse> DescribeAsync(
        ApiRequest request,
        NodeId coordinator,
        List<string> ids
    ) =>
        request.QueryAsync<DescribeTransactionsResponse>(
            coordinator,
            new DescribeTransactionsRequest { TransactionalIds = ids },
            version: 0
        );

    private static Paging.SortPosition PositionOf(ListTransactionsResponse.TransactionStateRow row) =>
        new(IsOpen(row.TransactionState) ? 0 : 1, row.TransactionalId);

    private static bool IsOpen(string state) =>
        state
            is nameof(TransactionStatus.Ongoing)
                or nameof(TransactionStatus.PrepareCommit)
                or nameof(TransactionStatus.PrepareAbort);

    private static TransactionSummary Summarize(
        DescribeTransactionsResponse.TransactionStateRow row,
        NodeId coordinator,
        long nowMs
    ) =>
        new(
            row.TransactionalId,
            row.TransactionState,
            coordinator.Value,
            row.ProducerId,
            row.ProducerEpoch,
            row.TransactionStartTimeMs < 0 ? null : row.TransactionStartTimeMs,
            IsOpen(row.TransactionState) ? Math.Max(0, nowMs - row.TransactionStartTimeMs) : null,
            row.TransactionTimeoutMs,
            row.Topics.ConvertAll(static topic => new AssignedTopic(topic.Topic, topic.Partitions))
        );

    /// <summary>Keeps the position from the listing, because the state may change before the id is described.</summary>
    private sealed record Listed(Paging.SortPosition Position, TransactionSummary Summary);
}

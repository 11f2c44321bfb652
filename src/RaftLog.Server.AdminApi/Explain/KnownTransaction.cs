using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>A transaction as its coordinator describes it.</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="ProducerId">The producer id.</param>
/// <param name="State">The Kafka state name.</param>
/// <param name="Age">The time since the transaction started.</param>
/// <param name="Timeout">The age at which the transaction is aborted.</param>
/// <param name="Partitions">The partitions in the transaction.</param>
internal sealed record KnownTransaction(
    string Id,
    long ProducerId,
    string State,
    TimeSpan Age,
    TimeSpan Timeout,
    IReadOnlyList<TopicPartition> Partitions
)
{
    /// <summary>
    /// Queries the coordinators for the given producers' transactions. Omits a transaction if its coordinator does not
    /// respond or the caller is not authorized.
    /// </summary>
    internal static async Task<IEnumerable<KnownTransaction>> FindAsync(
        ApiRequest request,
        IEnumerable<int> brokers,
        List<long> producers
    ) =>
        (await Task.WhenAll(brokers.Select(broker => FindAsync(request, new NodeId(broker), producers)))).SelectMany(
            static found => found
        );

    private static async Task<List<KnownTransaction>> FindAsync(ApiRequest request, NodeId broker, List<long> producers)
    {
        try
        {
            var listed = await request.QueryAsync<ListTransactionsResponse>(
                broker,
                new ListTransactionsRequest { ProducerIdFilters = producers },
                version: 0
            );
            if (listed.TransactionStates.Count == 0)
                return [];
            var query = new DescribeTransactionsRequest
            {
                TransactionalIds = listed.TransactionStates.ConvertAll(static row => row.TransactionalId),
            };
            var described = await request.QueryAsync<DescribeTransactionsResponse>(broker, query, version: 0);
            var nowMs = request.Services.NowMs;
            return described
                .TransactionStates.FindAll(static row => row.ErrorCode == ErrorCode.None)
                .ConvertAll(row => new KnownTransaction(
                    row.TransactionalId,
                    row.ProducerId,
                    row.TransactionState,
                    TimeSpan.FromMilliseconds(Math.Max(0, nowMs - row.TransactionStartTimeMs)),
                    TimeSpan.FromMilliseconds(row.TransactionTimeoutMs),
                    [
                        .. row.Topics.SelectMany(static topic =>
                            topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition))
                        ),
                    ]
                ));
        }
        catch (ApiException)
        {
            return [];
        }
    }
}

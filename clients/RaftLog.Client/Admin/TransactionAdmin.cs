using RaftLog.Client.Connections;
using RaftLog.Client.Consuming;

namespace RaftLog.Client.Admin;

/// <summary>What an <see cref="AdminClient"/> finds out about transactions and producers.</summary>
internal sealed class TransactionAdmin(RaftLogClient client, AdminCalls calls)
{
    internal Task<List<TransactionListing>> ListAsync(CancellationToken ct) => calls.ListAsync<ListTransactionsRequest, ListTransactionsResponse, TransactionListing>(
        calls.Begin("Listing transactions"),
        new ListTransactionsRequest(),
        static response => (response.ErrorCode, response.TransactionStates.Select(static t =>
            new TransactionListing { TransactionalId = t.TransactionalId, ProducerId = t.ProducerId, State = t.TransactionState })),
        static t => t.TransactionalId,
        ct);

    internal async Task<TransactionDescription> DescribeAsync(string transactionalId, CancellationToken ct)
    {
        TransactionDescription? found = null;
        await calls.AskCoordinatorAsync<DescribeTransactionsRequest, DescribeTransactionsResponse>(
            calls.Begin($"Describing the transaction of {transactionalId}"),
            Coordinator.OfTransactions(client, transactionalId),
            new DescribeTransactionsRequest { TransactionalIds = [transactionalId] },
            (response, _) =>
            {
                var row = response.TransactionStates[0];
                found = new TransactionDescription
                {
                    TransactionalId = transactionalId,
                    ProducerId = row.ProducerId,
                    ProducerEpoch = row.ProducerEpoch,
                    State = row.TransactionState,
                    StartedAt = TimeOf(row.TransactionStartTimeMs),
                    Timeout = TimeSpan.FromMilliseconds(row.TransactionTimeoutMs),
                    Partitions = [.. row.Topics.SelectMany(static t => t.Partitions, static (t, p) => new TopicPartition(t.Topic, p))],
                };
                return AdminCalls.ProblemOf(row.ErrorCode);
            },
            ct).ConfigureAwait(false);
        return found!; // no problem: a transaction
    }

    internal async Task<Dictionary<int, IReadOnlyList<ProducerDescription>>> DescribeProducersAsync(string topic, CancellationToken ct)
    {
        var view = await client.Metadata.GetTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false);
        return await client.Leaders.AskEachAsync<IReadOnlyList<ProducerDescription>>(
            $"Describing the producers of topic {topic}", topic, [.. Enumerable.Range(0, view.Partitions.Length)], AskLeaderAsync, ct).ConfigureAwait(false);

        async Task<Problem?> AskLeaderAsync(
            BrokerAddress leader, IReadOnlyCollection<TopicPartition> asked, Dictionary<int, IReadOnlyList<ProducerDescription>> found, Patience patience)
        {
            var request = new DescribeProducersRequest { Topics = [new() { Name = topic, PartitionIndexes = [.. asked.Select(static p => p.Partition)] }] };
            using var answer = await client.Leaders
                .AskAsync<DescribeProducersRequest, DescribeProducersResponse>(leader, asked, request, TimeSpan.Zero, ct, patience).ConfigureAwait(false);
            Problem? problem = null;
            foreach (var row in answer.Body.Topics.SelectMany(static t => t.Partitions))
            {
                if (row.ErrorCode == ErrorCode.None) found[row.PartitionIndex] = [.. row.ActiveProducers.OrderBy(static p => p.ProducerId).Select(ProducerOf)];
                else problem = Problem.OfPartitions(problem, Problem.At(new TopicPartition(topic, row.PartitionIndex), row.ErrorCode, leader.ToString()));
            }

            return problem;
        }
    }

    private static ProducerDescription ProducerOf(DescribeProducersResponse.ProducerState producer) => new()
    {
        ProducerId = producer.ProducerId,
        ProducerEpoch = producer.ProducerEpoch,
        LastSequence = producer.LastSequence,
        LastTimestamp = TimeOf(producer.LastTimestamp),
        TransactionStartOffset = producer.CurrentTxnStartOffset < 0 ? null : producer.CurrentTxnStartOffset,
    };

    /// <summary>Producers choose their timestamps, also some that are no date.</summary>
    private static DateTimeOffset? TimeOf(long ms) =>
        ms < 0 || ms > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms);
}

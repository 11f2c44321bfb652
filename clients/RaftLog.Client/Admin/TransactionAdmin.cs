using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Admin;

/// <summary>Implements the transaction and producer operations of <see cref="AdminClient"/>.</summary>
internal sealed class TransactionAdmin(ClientCore client, AdminCalls calls)
{
    internal Task<List<TransactionListing>> ListAsync(CancellationToken ct) =>
        calls.ListAsync<ListTransactionsRequest, ListTransactionsResponse, TransactionListing>(
            calls.NewDeadline("Listing transactions"),
            new ListTransactionsRequest(),
            static response =>
                (
                    response.ErrorCode,
                    response.TransactionStates.Select(static t => new TransactionListing
                    {
                        TransactionalId = t.TransactionalId,
                        ProducerId = t.ProducerId,
                        State = t.TransactionState,
                    })
                ),
            static t => t.TransactionalId,
            ct
        );

    internal async Task<TransactionDescription> DescribeAsync(string transactionalId, CancellationToken ct)
    {
        var response = await calls
            .ReadCoordinatorAsync<DescribeTransactionsRequest, DescribeTransactionsResponse>(
                calls.NewDeadline($"Describing the transaction of {transactionalId}"),
                Coordinator.OfTransactions(client, transactionalId),
                new DescribeTransactionsRequest { TransactionalIds = [transactionalId] },
                static r => AdminCalls.ProblemOf(r.TransactionStates[0].ErrorCode),
                ct
            )
            .ConfigureAwait(false);
        var row = response.TransactionStates[0];
        return new TransactionDescription
        {
            TransactionalId = transactionalId,
            ProducerId = row.ProducerId,
            ProducerEpoch = row.ProducerEpoch,
            State = row.TransactionState,
            StartedAt = AdminCalls.TimeOf(row.TransactionStartTimeMs),
            Timeout = TimeSpan.FromMilliseconds(row.TransactionTimeoutMs),
            Partitions =
            [
                .. row.Topics.SelectMany(static t => t.Partitions, static (t, p) => new TopicPartition(t.Topic, p)),
            ],
        };
    }

    internal async Task<Dictionary<int, IReadOnlyList<ProducerDescription>>> DescribeProducersAsync(
        string topic,
        CancellationToken ct
    )
    {
        var view = await client.Metadata.GetCurrentTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false);
        return await client
            .Leaders.RequestEachAsync<IReadOnlyList<ProducerDescription>>(
                $"Describing the producers of topic {topic}",
                topic,
                [.. Enumerable.Range(0, view.Partitions.Length)],
                RequestLeaderAsync,
                ct
            )
            .ConfigureAwait(false);

        async Task<Problem?> RequestLeaderAsync(
            BrokerAddress leader,
            IReadOnlyCollection<TopicPartition> requested,
            Dictionary<int, IReadOnlyList<ProducerDescription>> found,
            RetryDeadline retryDeadline
        )
        {
            var request = new DescribeProducersRequest
            {
                Topics = [new() { Name = topic, PartitionIndexes = [.. requested.Select(static p => p.Partition)] }],
            };
            using var response = await client
                .Leaders.RequestAsync<DescribeProducersRequest, DescribeProducersResponse>(
                    leader,
                    requested,
                    request,
                    TimeSpan.Zero,
                    ct,
                    retryDeadline
                )
                .ConfigureAwait(false);
            Problem? problem = null;
            foreach (var row in response.Body.Topics.SelectMany(static t => t.Partitions))
            {
                if (row.ErrorCode == ErrorCode.None)
                    found[row.PartitionIndex] =
                    [
                        .. row.ActiveProducers.OrderBy(static p => p.ProducerId).Select(ProducerOf),
                    ];
                else
                    problem = Problem.OfPartitions(
                        problem,
                        Problem.At(new TopicPartition(topic, row.PartitionIndex), row.ErrorCode, leader.ToString())
                    );
            }

            return problem;
        }
    }

    /// <summary>
    /// Fences a producer with InitProducerId. Describes the transactional id first, so that a misspelled id is not
    /// created.
    /// </summary>
    internal async Task FenceAsync(string transactionalId, CancellationToken ct)
    {
        var last = await DescribeAsync(transactionalId, ct).ConfigureAwait(false);
        await calls
            .RequestCoordinatorAsync<InitProducerIdRequest, InitProducerIdResponse>(
                calls.NewDeadline($"Fencing the producer of {transactionalId}"),
                Coordinator.OfTransactions(client, transactionalId),
                new InitProducerIdRequest
                {
                    TransactionalId = transactionalId,
                    TransactionTimeoutMs = (int)last.Timeout.TotalMilliseconds,
                },
                static (response, _) => AdminCalls.ProblemOf(response.ErrorCode),
                ct
            )
            .ConfigureAwait(false);
    }

    internal async Task AbortAsync(TopicPartition partition, ProducerDescription producer, CancellationToken ct)
    {
        var operation = $"Aborting the transaction of producer {producer.ProducerId}";
        var view = await client
            .Metadata.GetCurrentTopicAsync(partition.Topic, mayCreate: false, ct)
            .ConfigureAwait(false);
        if (partition.Partition >= view.Partitions.Length)
            throw calls
                .NewDeadline(operation)
                .Failure(
                    new Problem(
                        ErrorCode.UnknownTopicOrPartition,
                        Detail: $"Topic {partition.Topic} has no partition {partition.Partition}."
                    )
                );
        var marker = new WriteTxnMarkersRequest.WritableTxnMarker
        {
            ProducerId = producer.ProducerId,
            ProducerEpoch = (short)producer.ProducerEpoch,

            // The epoch is -1 until the partition has a marker for this producer. Send 0 then, as Kafka's tool does.
            CoordinatorEpoch = Math.Max(0, producer.CoordinatorEpoch),
            Topics = [new() { Name = partition.Topic, PartitionIndexes = [partition.Partition] }],
        };
        var attempts = 0;
        await client
            .Leaders.RequestEachAsync<bool>(operation, partition.Topic, [partition.Partition], RequestLeaderAsync, ct)
            .ConfigureAwait(false);

        async Task<Problem?> RequestLeaderAsync(
            BrokerAddress leader,
            IReadOnlyCollection<TopicPartition> requested,
            Dictionary<int, bool> done,
            RetryDeadline retryDeadline
        )
        {
            var mayHaveSucceeded = attempts++ > 0;
            using var response = await client
                .Leaders.RequestAsync<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
                    leader,
                    requested,
                    new WriteTxnMarkersRequest { Markers = [marker] },
                    TimeSpan.Zero,
                    ct,
                    retryDeadline
                )
                .ConfigureAwait(false);
            var code = response.Body.Markers[0].Topics[0].Partitions[0].ErrorCode;
            if (code == ErrorCode.None || (code == ErrorCode.InvalidTxnState && mayHaveSucceeded))
            {
                done[partition.Partition] = true;
                return null;
            }

            var isStale =
                code
                is ErrorCode.InvalidTxnState
                    or ErrorCode.InvalidProducerEpoch
                    or ErrorCode.TransactionCoordinatorFenced;
            return Problem.At(partition, code, leader.ToString()) with
            {
                Remedy = isStale ? "The transaction may have ended: describe the producers again." : null,
            };
        }
    }

    private static ProducerDescription ProducerOf(DescribeProducersResponse.ProducerState producer) =>
        new()
        {
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            CoordinatorEpoch = producer.CoordinatorEpoch,
            LastSequence = producer.LastSequence,
            LastTimestamp = AdminCalls.TimeOf(producer.LastTimestamp),
            TransactionStartOffset = producer.CurrentTxnStartOffset < 0 ? null : producer.CurrentTxnStartOffset,
        };
}

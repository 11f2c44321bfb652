using RaftLog.Client.Admin;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.Cli.Records.Copying;

/// <summary>
/// Writes batches as an idempotent producer. A partition has one batch in flight, so nothing is written behind a batch
/// that failed.
/// </summary>
internal sealed class CopyTarget(RaftLogClient client, string topic, string sourceTopic, WrittenRecords written)
{
    private Dictionary<int, TargetPosition> _positions = [];
    private (long Id, short Epoch) _producer;

    /// <summary>For each partition, the number of requests that may have appended its current batch.</summary>
    private readonly Dictionary<int, int> _doubts = [];

    /// <summary>The topic's id when the copy began.</summary>
    internal required Guid TopicId { get; init; }

    internal required int RequestBytesMax { get; init; }

    /// <summary>True if a batch may have been appended without an acknowledgement.</summary>
    internal bool IsInDoubt => _doubts.Values.Any(static count => count > 0);

    /// <summary>For each source partition, the offset after its last acknowledged record.</summary>
    internal Dictionary<int, long> AcknowledgedEnds { get; } = [];

    internal Dictionary<int, long> Ends =>
        _positions.ToDictionary(static each => each.Key, static each => each.Value.Offset);

    /// <summary>Gets a new producer id, whose sequences start at 0.</summary>
    internal async Task BeginAsync(CancellationToken ct)
    {
        var ends = await client.Admin.ListOffsetsAsync(topic, Position.End, ct);
        var calls = new AdminCalls(client.Core);
        var response = await calls.ReadAnyAsync<InitProducerIdRequest, InitProducerIdResponse>(
            calls.NewDeadline($"Getting a producer id for topic {topic}"),
            new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue },
            static response => AdminCalls.ProblemOf(response.ErrorCode),
            ct
        );
        (_producer, _positions) = (
            (response.ProducerId, response.ProducerEpoch),
            ends.ToDictionary(static end => end.Key, static end => new TargetPosition(end.Value, 0))
        );
    }

    /// <summary>
    /// Continues as the producer of an interrupted round. If one of its requests is still under way, the broker then
    /// recognizes the repetition.
    /// </summary>
    /// <returns>For each partition, the number of the round's records that the target has.</returns>
    /// <exception cref="RaftLogException">The target no longer has the round's offsets.</exception>
    internal async Task<Dictionary<int, long>> ResumeAsync(PendingRound round, CancellationToken ct)
    {
        (_producer, _positions) = ((round.ProducerId, round.ProducerEpoch), new(round.Targets));
        var ends = await client.Admin.ListOffsetsAsync(topic, Position.End, ct);
        if (round.Targets.Any(each => ends.GetValueOrDefault(each.Key, -1) < each.Value.Offset))
            throw new RaftLogException(ErrorCode.OffsetOutOfRange);
        using var log = new CopySource(client, topic, new() { Isolation = Isolation.ReadUncommitted });
        var starts = round.Targets.ToDictionary(static each => each.Key, static each => each.Value.Offset);
        var unseen = starts.Sum(each => ends[each.Key] - each.Value);
        await foreach (
            var read in log.ReadAsync(
                starts,
                starts.ToDictionary(static each => each.Key, each => ends[each.Key]),
                roundBytes: 1,
                ct
            )
        )
            unseen -= read.Batches.Sum(Observe);

        // Compaction may have removed the round's batches, which would then be written again.
        if (unseen > 0)
            throw new RaftLogException(ErrorCode.OffsetOutOfRange);
        return round.Targets.ToDictionary(
            static each => each.Key,
            each => (long)((_positions[each.Key].Sequence - each.Value.Sequence) & int.MaxValue)
        );
    }

    internal PendingRound Announce(
        Dictionary<int, long> ends,
        long records,
        CopyLayout layout,
        IEnumerable<int> partitions
    ) =>
        new(
            ends,
            records,
            layout,
            _producer.Id,
            _producer.Epoch,
            partitions.ToDictionary(static each => each, each => _positions[each])
        );

    /// <summary>Writes each partition's batches in order, and stops at the first failure.</summary>
    /// <exception cref="RaftLogException">A batch was rejected, or its outcome is unknown.</exception>
    internal async Task WriteAsync(Dictionary<int, Queue<TargetBatch>> batches, CancellationToken ct)
    {
        var view = await client.Core.Metadata.GetTopicAsync(topic, mayCreate: false, ct);
        if (view.Id != TopicId)
            throw new CliException(
                ExitCode.Conflict,
                "The copy has stopped.",
                $"Topic {topic} was deleted and created again.",
                "Repeat the command to copy everything to the new topic."
            );
        while (TakeWave(batches) is { Count: > 0 } wave)
        {
            foreach (var (partition, batch) in wave)
                RecordBatch.StampProducer(batch.Bytes, _producer.Id, _producer.Epoch, _positions[partition].Sequence);
            await client.Core.Leaders.RequestEachAsync<bool>(
                $"Copying to topic {topic}",
                topic,
                wave.Keys,
                (leader, partitions, done, deadline) =>
                    SendAsync(
                        leader,
                        view.Id,
                        partitions.ToDictionary(static each => each, each => wave[each.Partition]),
                        done,
                        deadline,
                        ct
                    ),
                ct
            );
        }
    }

    /// <summary>True if the error proves that nothing was appended.</summary>
    private static bool IsRejection(ErrorCode error) =>
        error
            is ErrorCode.MessageTooLarge
                or ErrorCode.RecordListTooLarge
                or ErrorCode.InvalidRecord
                or ErrorCode.InvalidTimestamp
                or ErrorCode.CorruptMessage
                or ErrorCode.TopicAuthorizationFailed
                or ErrorCode.PolicyViolation
                or ErrorCode.UnsupportedCompressionType;

    /// <summary>Takes the next batch of as many partitions as fit into one request, and at least one.</summary>
    private Dictionary<int, TargetBatch> TakeWave(Dictionary<int, Queue<TargetBatch>> batches)
    {
        var (wave, bytes) = (new Dictionary<int, TargetBatch>(), 0L);
        foreach (var (partition, queue) in batches.Where(static each => each.Value.Count > 0))
        {
            if ((bytes += queue.Peek().Bytes.Length) > RequestBytesMax && wave.Count > 0)
                break;
            wave.Add(partition, queue.Dequeue());
        }

        return wave;
    }

    /// <returns>The number of records in the batch.</returns>
    private long Observe(FetchedBatch batch)
    {
        var header = new RecordBatchHeader(batch.Bytes.Span);
        if ((header.ProducerId, header.ProducerEpoch) == _producer)
            _positions[batch.Partition] = new(header.LastOffset.Value + 1, (header.LastSequence + 1) & int.MaxValue);
        return header.RecordsCount;
    }

    private async Task<Problem?> SendAsync(
        BrokerAddress leader,
        Guid topicId,
        Dictionary<TopicPartition, TargetBatch> batches,
        Dictionary<int, bool> done,
        RetryDeadline deadline,
        CancellationToken ct
    )
    {
        var data = batches.Select(static each => new ProduceRequest.PartitionProduceData
        {
            Index = each.Key.Partition,
            Records = new WireRecords(each.Value.Bytes),
        });
        foreach (var name in batches.Keys)
            _doubts[name.Partition] = _doubts.GetValueOrDefault(name.Partition) + 1;
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = RaftLogClientOptions.BrokerTimeoutMs(client.Options.RequestTimeout),
            TopicData =
            [
                new()
                {
                    Name = topic,
                    TopicId = topicId,
                    PartitionData = [.. data],
                },
            ],
        };
        using var response = await client.Core.Leaders.RequestAsync<ProduceRequest, ProduceResponse>(
            leader,
            batches.Keys,
            request,
            TimeSpan.Zero,
            ct,
            deadline
        );
        Problem? problem = null;
        foreach (var row in response.Body.Responses.SelectMany(static each => each.PartitionResponses))
        {
            var batch = batches[new(topic, row.Index)];
            if (row.ErrorCode is not (ErrorCode.None or ErrorCode.DuplicateSequenceNumber))
            {
                _doubts[row.Index] -= IsRejection(row.ErrorCode) ? 1 : 0;
                problem = Problem.OfPartitions(
                    problem,
                    new Problem(Problem.ByName(row.ErrorCode), leader.ToString(), Describe(batch, row))
                );
                continue;
            }

            var (before, count) = (_positions[row.Index], batch.Origins.Count);
            var first = Math.Max(row.BaseOffset, before.Offset);
            (done[row.Index], _positions[row.Index]) = (
                true,
                new(first + count, (before.Sequence + count) & int.MaxValue)
            );
            written.Add(row.Index, first, count);
            _doubts.Remove(row.Index);
            AcknowledgedEnds[batch.Origins[^1].Partition] = batch.Origins[^1].Offset + 1;
        }

        return problem;
    }

    private string Describe(TargetBatch batch, ProduceResponse.PartitionProduceResponse row)
    {
        var invalid = row.RecordErrors.Find(each => (uint)each.BatchIndex < (uint)batch.Origins.Count);
        var (partition, offset) = batch.Origins[invalid?.BatchIndex ?? 0];
        var records =
            invalid is null && batch.Origins.Count > 1
                ? $"the batch of {batch.Origins.Count} records that begins with offset"
                : "offset";
        return $"Partition {row.Index} did not accept {records} {offset} of {sourceTopic}-{partition}: {invalid?.BatchIndexErrorMessage ?? row.ErrorMessage ?? row.ErrorCode.DefaultMessage()}";
    }
}

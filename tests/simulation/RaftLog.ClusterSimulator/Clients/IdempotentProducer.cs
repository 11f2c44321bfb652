using RaftLog.ClusterSimulator.Claims;
using RaftLog.Records;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>
/// Writes to one partition with up to five requests in flight, and retries until each is acknowledged.
/// </summary>
internal sealed class IdempotentProducer(KafkaClient client, TopicPartition partition, Ledger ledger)
{
    private const int InFlightMax = 5;

    private readonly List<string[]> _unacknowledged = [];
    private RecordBatchOptions _producer = RecordBatchOptions.Plain;
    private int _written;
    private Record _last;

    /// <summary>Writes until <paramref name="mayWrite"/> returns false and every record is acknowledged.</summary>
    internal async Task RunAsync(Func<bool> mayWrite, double pauseMsMax)
    {
        var world = client.World;
        await InitAsync();
        while (mayWrite() || _unacknowledged.Count > 0)
        {
            for (
                var batches = 1 + world.Random.Next(3);
                batches > 0 && mayWrite() && _unacknowledged.Count < InFlightMax;
                batches--
            )
                _unacknowledged.Add([
                    .. Enumerable.Range(0, 1 + world.Random.Next(3)).Select(_ => $"{client.Name}/{_written++}"),
                ]);
            if (await client.FindLeaderAsync(partition) is not null && await SendAllAsync())
                await client.Time.DelayAsync(world.RandomTime(1, pauseMsMax));
            else
                await client.BackOffAsync();
        }
    }

    /// <summary>Writes one output for each input, and returns the last once all are acknowledged.</summary>
    internal async Task<Record> WriteOutputsAsync(List<Record> inputs)
    {
        if (_producer.ProducerId < 0)
            await InitAsync();
        foreach (var batch in inputs.Chunk(50))
        {
            _unacknowledged.Add([.. batch.Select(input => Outputs.Of(input, client, _written++))]);
            while (!await SendAllAsync())
                await client.BackOffAsync();
        }

        return _last;
    }

    private async Task InitAsync()
    {
        var id = await client.CallAnyAsync<InitProducerIdResponse>(
            new InitProducerIdRequest { TransactionalId = null },
            4
        );
        ledger.Expect(client, id);
        _producer = new()
        {
            ProducerId = id.ProducerId,
            ProducerEpoch = id.ProducerEpoch,
            BaseSequence = 0,
        };
    }

    private async Task<bool> SendAllAsync()
    {
        var (sequence, sentAt) = (_producer.BaseSequence, client.World.Now);
        var responses = _unacknowledged.ConvertAll(values =>
        {
            var request = Batches.Produce(client, partition, _producer with { BaseSequence = sequence }, values);
            sequence += values.Length;
            return client.SendAsync<ProduceResponse>(partition, request, 9);
        });
        foreach (var response in await Task.WhenAll(responses))
        {
            if (
                response.Error() is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId
                && ledger.Losses.Affected(partition)
            )
                await InitAsync();
            else if (!response.Error().IsRetriable())
                ledger.Expect(client, response);
            if (response.Error() != ErrorCode.None)
                return false;
            var values = _unacknowledged[0];
            var offset = response!.Responses[0].PartitionResponses[0].BaseOffset;
            ledger.Records.Acknowledged(partition, offset, values, sentAt);
            _last = new Record(partition, offset + values.Length - 1, values[^1]);
            _producer = _producer with { BaseSequence = _producer.BaseSequence + values.Length };
            _unacknowledged.RemoveAt(0);
        }

        return true;
    }
}

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>
/// Reads one partition like the weakest consumer: it sends no leader epoch, and jumps to the end if its position is out
/// of range.
/// </summary>
internal sealed class PartitionReader(KafkaClient client, TopicPartition partition, long position)
{
    /// <summary>The position of a group without an offset.</summary>
    internal const long Latest = -1;

    internal const long Earliest = -2;

    internal TopicPartition Partition => partition;

    /// <summary>The position with which the reader was created.</summary>
    internal long Start { get; } = position;

    /// <summary>The offset of the next record.</summary>
    internal long Position { get; private set; } = position;

    internal bool ReadsCommitted { get; init; } = true;

    /// <summary>The high watermark of the latest response; null before the first.</summary>
    internal long? HighWatermark { get; private set; }

    /// <summary>Fetches once. Returns no records after an error.</summary>
    internal async Task<List<Record>> PollAsync()
    {
        List<Record> records = [];
        if (Position < 0)
        {
            await SeekAsync(Position);
            return records;
        }

        var response = await client.SendAsync<FetchResponse>(partition, NextFetch(), 12);
        if (response.Error() == ErrorCode.OffsetOutOfRange)
            await SeekAsync(Latest);
        else if (response.Error() != ErrorCode.None || response is { Responses: [] })
            await client.BackOffAsync();
        else
        {
            var data = response!.Responses[0].Partitions[0];
            var end = Batches.Read(partition, data.Records.Bytes.Span, data.AbortedTransactions ?? [], records);
            records.RemoveAll(record => record.Offset < Position);
            (Position, HighWatermark) = (end ?? Position, data.HighWatermark);
        }

        return records;
    }

    /// <summary>Reads up to an offset, but not beyond the high watermark. Returns null at the time limit.</summary>
    internal async Task<List<Record>?> ReadAsync(TimeSpan limit, long end = long.MaxValue)
    {
        var (records, deadline) = (new List<Record>(), client.World.Now + limit);
        while (Position < Math.Min(end, HighWatermark ?? end))
        {
            if (client.World.Now > deadline)
                return null;
            records.AddRange(await PollAsync());
        }

        return records.FindAll(record => record.Offset < end);
    }

    private FetchRequest NextFetch()
    {
        var wanted = new FetchRequest.FetchPartition
        {
            Partition = partition.Partition,
            FetchOffset = Position,
            PartitionMaxBytes = 4 << 10,
        };
        return new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxBytes = wanted.PartitionMaxBytes,
            IsolationLevel = (sbyte)(ReadsCommitted ? 1 : 0),
            Topics = [new() { Topic = partition.Topic, Partitions = [wanted] }],
        };
    }

    private async Task SeekAsync(long timestamp)
    {
        ListOffsetsRequest.ListOffsetsPartition wanted = new()
        {
            PartitionIndex = partition.Partition,
            Timestamp = timestamp,
        };
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            IsolationLevel = (sbyte)(ReadsCommitted ? 1 : 0),
            Topics = [new() { Name = partition.Topic, Partitions = [wanted] }],
        };
        if (
            await client.SendAsync<ListOffsetsResponse>(partition, request, 7) is { } response
            && response.Error() == ErrorCode.None
        )
        {
            Position = response.Topics[0].Partitions[0].Offset;
            if (timestamp == Latest)
                client.World.Count("offset reset", $"{client.Name} {partition} to {Position}");
        }
        else
            await client.BackOffAsync();
    }
}

using RaftLog.Client;
using RaftLog.Records;

namespace RaftLog.Exchange.Clients;

/// <summary>RaftLog.Client, which every other client is tested against.</summary>
internal sealed class ManagedClient(RaftLogClient client) : ExchangeClient
{
    internal override string Name => "RaftLog.Client";

    internal override async Task WriteAsync(
        string topic,
        CompressionCodec codec,
        IReadOnlyList<ExchangedRecord> records
    )
    {
        await using var producer = client.CreateProducer<byte[], byte[]>(new() { Compression = codec });
        foreach (var record in records)
        {
            // The producer preserves nulls. Every sample has a timestamp.
            var time = DateTimeOffset.FromUnixTimeMilliseconds(record.Timestamp!.Value);
            await producer.EnqueueAsync(
                topic,
                record.Key!,
                record.Value!,
                new()
                {
                    Partition = 0,
                    Headers = record.Headers,
                    Timestamp = time,
                }
            );
        }

        await producer.FlushAsync();
    }

    internal override async Task<IReadOnlyList<ExchangedRecord>> ReadAsync(string topic, int count)
    {
        await using var reader = client.CreateReader<byte[], byte[]>(topic);
        var records = new List<ExchangedRecord>();
        await foreach (var record in reader.ReadAsync(Position.Earliest, Position.End))
            records.Add(
                new ExchangedRecord(record.Key, record.Value, record.Timestamp.ToUnixTimeMilliseconds(), record.Headers)
            );
        return records;
    }
}

using Confluent.Kafka;
using RaftLog.Records;

namespace RaftLog.Exchange.Clients;

/// <summary>librdkafka, through its .NET binding.</summary>
internal sealed class ConfluentClient(string bootstrap) : ExchangeClient
{
    internal override string Name => "Confluent.Kafka";

    internal override async Task WriteAsync(
        string topic,
        CompressionCodec codec,
        IReadOnlyList<ExchangedRecord> records
    )
    {
        var config = new ProducerConfig(Login.Confluent(bootstrap))
        {
            Acks = Acks.All,
            CompressionType = Enum.Parse<CompressionType>($"{codec}"),
        };
        using var producer = new ProducerBuilder<byte[]?, byte[]?>(config).Build();
        await Task.WhenAll(
            records.Select(record =>
            {
                var headers = new Headers();
                foreach (var header in record.Headers)
                    headers.Add(header.Key, header.Value);
                return producer.ProduceAsync(
                    new TopicPartition(topic, 0),
                    // Every sample has a timestamp.
                    new Message<byte[]?, byte[]?>
                    {
                        Key = record.Key,
                        Value = record.Value,
                        Headers = headers,
                        Timestamp = new Timestamp(record.Timestamp!.Value, Confluent.Kafka.TimestampType.CreateTime),
                    }
                );
            })
        );
    }

    internal override Task<IReadOnlyList<ExchangedRecord>> ReadAsync(string topic, int count) =>
        Task.Run<IReadOnlyList<ExchangedRecord>>(() =>
        {
            using var consumer = new ConsumerBuilder<byte[]?, byte[]?>(
                new ConsumerConfig(Login.Confluent(bootstrap)) { GroupId = topic, EnablePartitionEof = true }
            ).Build();
            consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
            var records = new List<ExchangedRecord>();
            while (consumer.Consume(Tool.TimeMax) is { IsPartitionEOF: false } record)
            {
                records.Add(
                    new ExchangedRecord(
                        record.Message.Key,
                        record.Message.Value,
                        record.Message.Timestamp.UnixTimestampMs,
                        [.. record.Message.Headers.Select(static h => new RecordHeader(h.Key, h.GetValueBytes()))]
                    )
                );
            }

            return records;
        });
}

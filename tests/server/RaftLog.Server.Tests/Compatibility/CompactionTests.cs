using System.Diagnostics;
using System.Text;
using Confluent.Kafka;

namespace RaftLog.Server.Tests.Compatibility;

/// <summary>Reading a compacted topic with librdkafka.</summary>
public sealed class CompactionTests
{
    private const string Topic = "latest";
    private const long FirstTimestampMs = 1_700_000_000_000;

    [Fact]
    public async Task The_latest_record_of_each_key_stays_as_it_was_written_in_every_codec()
    {
        await using var broker = await DiskBroker.StartAsync(options =>
            options.TopicDefaults["log.cleaner.backoff.ms"] = "0"
        );
        await Client.CreateTopicAsync(
            broker.Bootstrap,
            Topic,
            configs: new()
            {
                ["cleanup.policy"] = "compact",
                ["max.compaction.lag.ms"] = "1",
                ["delete.retention.ms"] = "0",
            }
        );
        var written = new List<Message<byte[]?, byte[]?>>();
        foreach (var codec in Enum.GetValues<CompressionType>())
            Write(broker, codec, written);
        List<int> offsets =
        [
            .. written
                .Index()
                .GroupBy(r => Text(r.Item.Key), (_, all) => all.Last())
                .Where(r => r.Item.Value is not null)
                .Select(r => r.Index)
                .Order(),
        ];
        var expected = offsets.ConvertAll(offset => Describe(offset, written[offset]));

        var clock = Stopwatch.StartNew();
        while (Read(0).Count > expected.Count)
            Assert.True(clock.Elapsed < 2 * Client.WaitMax, "The topic is not compacted.");
        Assert.Equal(expected, Read(0));
        await broker.RestartAsync();

        var gone = Enumerable.Range(50, 50).Except(offsets).First();
        Assert.Equal(expected, Read(0));
        Assert.Equal(expected.Skip(offsets.Count(offset => offset < gone)), Read(gone));
        using var consumer = Client.Consumer(broker.Bootstrap);
        var byTime = consumer.OffsetsForTimes(
            [new TopicPartitionTimestamp(Topic, 0, written[gone].Timestamp)],
            Client.WaitMax
        );
        Assert.Equal(offsets.Find(offset => offset > gone), Assert.Single(byTime).Offset.Value);

        List<string> Read(long from) =>
            Client
                .ReadToEnd(broker.Bootstrap, Topic, from: from, configure: c => c.CheckCrcs = true)
                .ConvertAll(r => Describe(r.Offset.Value, r.Message));
    }

    /// <summary>
    /// Writes four batches. Compaction leaves only the headers of the first three, and part of the last.
    /// </summary>
    private static void Write(DiskBroker broker, CompressionType codec, List<Message<byte[]?, byte[]?>> written)
    {
        using var producer = Client.Producer(broker.Bootstrap, c =>
            (c.CompressionType, c.EnableIdempotence, c.BatchNumMessages, c.LingerMs) = (codec, true, 10, 100)
        );
        for (var i = 0; i < 40; i++)
        {
            written.Add(
                new()
                {
                    Key = Encoding.UTF8.GetBytes($"{codec}-{i % 7}"),
                    Value = i % 4 == 0 ? null : Encoding.UTF8.GetBytes($"{i, 200}"),
                    Timestamp = new Timestamp(
                        FirstTimestampMs + written.Count,
                        Confluent.Kafka.TimestampType.CreateTime
                    ),
                    Headers = [new("number", [(byte)i])],
                }
            );
            producer.Produce(Topic, written[^1]);
        }

        Assert.Equal(0, producer.Flush(Client.WaitMax));
    }

    private static string Describe(long offset, Message<byte[]?, byte[]?> message) =>
        $"{offset} {message.Timestamp.UnixTimestampMs} {message.Headers.GetLastBytes("number")[0]} {Text(message.Key)}={Text(message.Value)}";

    private static string Text(byte[]? bytes) => Encoding.UTF8.GetString(bytes ?? []);
}

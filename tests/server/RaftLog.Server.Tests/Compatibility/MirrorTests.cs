using System.Text.Json;
using Confluent.Kafka;
using RaftLog.TestKit.Processes;

namespace RaftLog.Server.Tests.Compatibility;

/// <summary>Confluent.Kafka's groups move from Apache Kafka, whose folder <c>RAFTLOG_KAFKA</c> names.</summary>
[Slow(SlowBecause.Processes)]
public sealed class MirrorTests
{
    private const string Topic = "orders";
    private const int Records = 100;
    private const int RecordsBeforeMove = 37;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Classic_and_consumer_groups_miss_and_repeat_no_record()
    {
        using var kafka = new KafkaProcess(KafkaInstallation.Require());
        var source = await StartAsync(kafka);
        await using var target = await DiskBroker.StartAsync(options =>
            options.MirrorSources.Add(new() { Name = "kafka", BootstrapServers = source })
        );
        var protocols = Enum.GetValues<GroupProtocol>();
        await ApplyAsync(target, "start");
        var before = Array.ConvertAll(protocols, protocol => Consume(source, protocol, RecordsBeforeMove));

        await ApplyAsync(target, "promote");

        foreach (var (protocol, read) in protocols.Zip(before))
            Assert.Equal(
                Enumerable.Range(0, Records),
                read.Concat(Consume(target.Bootstrap, protocol, Records - RecordsBeforeMove)).Order()
            );
    }

    /// <summary>Returns Kafka's address.</summary>
    private static async Task<string> StartAsync(KafkaProcess kafka)
    {
        var address = $"127.0.0.1:{FreePorts.Take()}";
        await kafka.StartAsync(
            $"PLAINTEXT://{address}",
            ["num.partitions=3", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0"]
        );
        using var producer = Client.Producer(address, static config => config.EnableIdempotence = true);
        await Task.WhenAll(
            Enumerable
                .Range(0, Records)
                .Select(i => producer.ProduceAsync(Topic, new() { Key = [(byte)i], Value = [(byte)i] }, Ct))
        );
        return address;
    }

    private static async Task ApplyAsync(DiskBroker broker, string verb)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{broker.Admin}/api/v1/mirrors/kafka/") };
        await Waiting.UntilAsync(async () =>
        {
            using var response = await http.PostAsJsonAsync(verb, new { }, Ct);
            return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(Ct))
                .GetProperty("isApplied")
                .GetBoolean();
        });
    }

    private static List<int> Consume(string bootstrap, GroupProtocol protocol, int count)
    {
        using var consumer = Client.Consumer(bootstrap, config =>
            (config.GroupId, config.GroupProtocol, config.AutoOffsetReset, config.EnablePartitionEof) = (
                $"{protocol}",
                protocol,
                AutoOffsetReset.Earliest,
                false
            )
        );
        consumer.Subscribe(Topic);
        List<int> values =
        [
            .. Enumerable.Range(0, count).Select(_ => (int)consumer.Consume(Client.WaitMax).Message.Value![0]),
        ];
        consumer.Commit();
        consumer.Close();
        return values;
    }
}

using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>Coordinator state across restarts, and the contents of the offsets topic.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class CoordinatorLifecycleTests
{
    private const int OffsetsPartitions = 4;
    private const int Rounds = 120;

    [Fact]
    public async Task Members_go_on_where_they_were_when_the_broker_comes_back()
    {
        await using var broker = await StartAsync();
        await Client.CreateTopicAsync(broker.Bootstrap, "resumed", 3);
        await GroupClient.ProduceAsync(broker.Bootstrap, "resumed", 3, 0, 300);
        using var member = new GroupClient(broker.Bootstrap, "resumed-group", "resumed", UseLongTimeouts);
        await GroupClient.UntilAsync("all is read", () => member.Read.Count == 300);
        var assignments = member.Assignments;

        await broker.RestartAsync();
        await GroupClient.ProduceAsync(broker.Bootstrap, "resumed", 3, 300, 300);

        await GroupClient.UntilAsync("the rest is read", () =>
            member.Read.Select(static row => row.Value).Distinct().Count() == 600
        );
        Assert.Equal(assignments, member.Assignments);
        Assert.Null(member.Failure);
        foreach (var partition in member.Read.GroupBy(static row => row.At.TopicPartition))
        {
            // Committed offsets never decrease, so only records whose commit the restart prevented are read twice.
            var offsets = partition.Select(static row => row.At.Offset.Value).ToList();
            Assert.Equal(offsets.Order(), offsets);
        }
    }

    [Fact]
    public async Task A_group_that_starts_again_later_resumes_from_its_commits()
    {
        await using var broker = await StartAsync();
        await Client.CreateTopicAsync(broker.Bootstrap, "later", 2);
        await GroupClient.ProduceAsync(broker.Bootstrap, "later", 2, 0, 100);
        using (var member = new GroupClient(broker.Bootstrap, "later-group", "later"))
        {
            await GroupClient.UntilAsync("all is read", () => member.Read.Count == 100);
        }

        await broker.RestartAsync();
        await GroupClient.ProduceAsync(broker.Bootstrap, "later", 2, 100, 50);
        using var again = new GroupClient(broker.Bootstrap, "later-group", "later");

        await GroupClient.UntilAsync("the rest is read", () => again.Read.Count >= 50);
        Assert.Equal(
            Enumerable.Range(100, 50).Select(static number => number.ToString(CultureInfo.InvariantCulture)).Order(),
            again.Read.Select(static row => row.Value).Order()
        );
    }

    [Fact]
    public async Task The_topic_stays_small_and_a_reader_from_its_start_finds_every_live_offset()
    {
        await using var broker = await StartAsync(static o =>
        {
            o.Groups["offsets.topic.segment.bytes"] = "16384";
            o.TopicDefaults["log.cleaner.backoff.ms"] = "100";
        });
        await Client.CreateTopicAsync(broker.Bootstrap, "small", 8);
        using var admin = Client.Admin(broker.Bootstrap);
        string[] groups = ["a", "b", "c"];

        for (var round = 1; round <= Rounds; round++)
        {
            // One group commits only once, so its records are the oldest and most at risk of removal.
            foreach (var group in round == 1 ? groups : groups[1..])
                await CommitAsync(admin, group, round);
        }

        List<OffsetRecord> records = [];
        await GroupClient.UntilAsync("half of the records go", () =>
            (records = OffsetRecords(broker.Bootstrap)).Count < 8 * Rounds
        );
        var found = new Dictionary<(string, int), long>();
        // No offsets were deleted, so there are no tombstones.
        foreach (var offset in records)
            found[(offset.GroupId, offset.Partition)] = offset.Committed!.Position;
        foreach (var group in groups)
        {
            for (var partition = 0; partition < 8; partition++)
                Assert.Equal(group == "a" ? 1 : Rounds, found[(group, partition)]);
        }

        await broker.RestartAsync();
        using var later = Client.Admin(broker.Bootstrap);
        var kept = await later.ListConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitions("a", null)]);
        Assert.All(kept[0].Partitions, static row => Assert.Equal(1, row.Offset.Value));
    }

    private static async Task CommitAsync(IAdminClient admin, string group, long offset)
    {
        var positions = Enumerable
            .Range(0, 8)
            .Select(partition => new TopicPartitionOffset("small", partition, offset));
        try
        {
            await admin.AlterConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitionOffsets(group, [.. positions])]);
        }
        catch (AlterConsumerGroupOffsetsException e)
        {
            Assert.Fail(
                $"Commit {offset} of group {group}: {string.Join(", ", e.Results[0].Partitions.Select(static row => row.Error.Code).Distinct())}"
            );
        }
    }

    private static List<OffsetRecord> OffsetRecords(string bootstrap) =>
        [
            .. Enumerable
                .Range(0, OffsetsPartitions)
                .SelectMany(partition => Client.ReadToEnd(bootstrap, "__consumer_offsets", partition))
                // All have keys.
                .Select(static record => GroupRecordCodec.Read(record.Message.Key!, record.Message.Value))
                .OfType<OffsetRecord>(),
        ];

    private static void UseLongTimeouts(ConsumerConfig config)
    {
        config.SessionTimeoutMs = 30_000;
        config.ReconnectBackoffMs = 10;
        config.ReconnectBackoffMaxMs = 100;
    }

    private static Task<DiskBroker> StartAsync(Action<Server.Configuration.BrokerOptions>? configure = null) =>
        DiskBroker.StartAsync(o =>
        {
            o.Groups["group.initial.rebalance.delay.ms"] = "0";
            o.Groups["offsets.topic.num.partitions"] = OffsetsPartitions.ToString(CultureInfo.InvariantCulture);
            configure?.Invoke(o);
        });
}

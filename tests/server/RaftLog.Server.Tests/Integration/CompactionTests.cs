using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>How configs reach the cleaner.</summary>
public sealed class CompactionTests
{
    [Fact]
    public async Task Compaction_follows_the_configs()
    {
        await using var cluster = await BrokerCluster.FormedAsync(1);
        using (var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]))
        {
            await client.CreateTopicAsync(
                "latest",
                1,
                ("cleanup.policy", "compact"),
                ("max.compaction.lag.ms", "1"),
                ("delete.retention.ms", "7")
            );
            await BrokerCluster.EventuallyAsync(() => Replica()?.Status.CanServe == true);
            var batch = new RecordBatchBuilder().Append(1000, "a"u8, "1"u8).Append(1000, "a"u8, "2"u8).ToArray();
            Assert.Equal(ErrorCode.None, (await client.ProduceAsync("latest", batch)).ErrorCode);
        }

        await cluster.StopAsync(1);
        await cluster.StartAsync(1, static options =>
        {
            options.TopicDefaults["log.cleaner.backoff.ms"] = "0";
            options.TopicDefaults["log.cleaner.dedupe.buffer.size"] = "-5";
            options.TopicDefaults["log.cleaner.io.max.bytes.per.second"] = "1.5E6";
        });

        await BrokerCluster.EventuallyAsync(() =>
            cluster.Log.HasMessage("Compacted latest-0 up to offset 2 on this broker: removed 1 records")
        );
        Assert.Equal(new CompactionSettings { MaxLagMs = 1, DeleteRetentionMs = 7 }, Replica()!.Settings.Compaction);
        Assert.Equal(
            new CleanerOptions
            {
                Interval = TimeSpan.Zero,
                KeyMapBytes = 1 << 20,
                BytesPerSecond = 1.5e6,
            },
            cluster[1].Node.Host.Cleaner.Options
        );

        Partition? Replica() => cluster[1].Node.Host.Partitions.SingleOrDefault();
    }

    [Fact]
    public async Task The_transactions_topic_is_compacted_and_its_coordinator_knows_everything_after_a_restart()
    {
        await using var cluster = await TransactionCluster.StartAsync(1);
        await cluster.CreateAsync("t", 1);
        var (idle, open) = (
            await RawProducer.StartAsync(cluster, isV2: true, "idle"),
            await RawProducer.StartAsync(cluster, isV2: true, "open")
        );
        await open.SendAsync("t", "1");

        // Each InitProducerId writes a record keyed by the transactional id. Together they exceed a segment.
        var busy = await RawProducer.StartAsync(cluster, isV2: true, new string('b', 30_000));
        for (var i = 0; i < 150; i++)
            await busy.InitAsync();
        await BrokerCluster.EventuallyAsync(() =>
            cluster
                .Nodes[1]
                .Node.Host.Partitions.Single(static p => p.Name.Topic == TopicNames.TransactionState)
                .SizeInBytes
            < 2 << 20
        );
        await cluster.Nodes.KillAsync(1);
        await cluster.StartBrokerAsync(1);

        await open.EndAsync(commits: true);
        await idle.SendAsync("t", "2");
        await idle.EndAsync(commits: true);
        Assert.Equal("1 2", await cluster.SettledAsync("t"));
        Assert.Equal(busy.Identity.Epoch, (await busy.UntilAsync(TransactionStatus.Empty)).ProducerEpoch);
    }
}

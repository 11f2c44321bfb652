using RaftLog.Coordination.Configs;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Tests.Clusters;

/// <summary>How configs and the format level reach the cleaner.</summary>
public sealed class CompactionTests
{
    [Fact]
    public async Task Compaction_begins_with_its_format_level_and_as_the_configs_say()
    {
        await using var cluster = await TestCluster.FormedAsync(1, ClusterFeatures.CompactionLevel - 1);
        using (var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]))
        {
            await client.CreateTopicAsync("latest", 1, ("cleanup.policy", "compact"), ("max.compaction.lag.ms", "1"), ("delete.retention.ms", "7"));
            await TestCluster.EventuallyAsync(() => Replica()?.Status.CanServe == true);
            var batch = new RecordBatchBuilder().Append(1000, "a"u8, "1"u8).Append(1000, "a"u8, "2"u8).ToArray();
            Assert.Equal(ErrorCode.None, (await client.ProduceAsync("latest", batch)).ErrorCode);
        }

        Assert.Null(Replica()!.Settings.Compaction);
        await cluster.StopAsync(1);
        cluster.FormatLevelMax = ClusterFeatures.CompactionLevel;
        await cluster.StartAsync(1, static options =>
        {
            options.TopicDefaults["log.cleaner.backoff.ms"] = "0";
            options.TopicDefaults["log.cleaner.dedupe.buffer.size"] = "-5";
            options.TopicDefaults["log.cleaner.io.max.bytes.per.second"] = "1.5E6";
        });

        await TestCluster.EventuallyAsync(() => cluster.Log.Says("latest-0 is compacted up to offset 2 on this broker: 1 records"));
        Assert.Equal(new CompactionSettings { MaxLagMs = 1, DeleteRetentionMs = 7 }, Replica()!.Settings.Compaction);
        Assert.Equal(new CleanerOptions { Interval = TimeSpan.Zero, KeyMapBytes = 1 << 20, BytesPerSecond = 1.5e6 }, cluster[1].Node.Host.Cleaner.Options);

        Partition? Replica() => cluster[1].Node.Host.Partitions.SingleOrDefault();
    }
}

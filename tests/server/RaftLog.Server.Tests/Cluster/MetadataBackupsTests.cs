using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Tests.Cluster;

public sealed class MetadataBackupsTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(5, "kept | kept | deleted kept")]
    [InlineData(25, "kept | kept")]
    [InlineData(5, "kept | kept | kept | deleted kept | deleted kept", true)]
    [InlineData(25, "kept | kept", true)]
    public async Task The_last_copy_with_a_deleted_topic_stays_as_long_as_its_objects(
        int hoursLater,
        string remaining,
        bool readsFail = false
    )
    {
        var (time, cancel) = (new FakeTimeProvider(), TestContext.Current.CancellationToken);
        var cluster = new TestClusterMetadata(Guid.NewGuid(), StaticConfigs.Empty, static (_, _) => { });
        var bucket = new MemoryObjectStore();
        var store = new ObjectStoreClient(bucket, Hour, time, NullLogger.Instance, cancel);
        var backups = new MetadataBackups(store, cluster.Configs, time);
        cluster.CreateOn("kept", [1]);
        var without = cluster.Image;
        cluster.CreateOn("deleted", [1]);
        MetadataImage[] images = [cluster.Image, cluster.Image, without, without, without];
        foreach (var (index, image) in images.Index())
        {
            var copy = new BackedUpMetadata(image, backups.NowMs, new Dictionary<string, string>(), null);
            await backups.WriteAsync("backup", new Term(1), new LogIndex(index), Guid.Empty, copy);
        }

        time.Advance(hoursLater * Hour);
        bucket.CorruptsRead = () => readsFail;
        await backups.DeleteOldAsync("backup", delay: Hour, longDelay: 24 * Hour);
        bucket.CorruptsRead = null;

        var newestFirst = await backups.ReadAllAsync("backup", []).ToListAsync(cancel);
        var topics = newestFirst.Select(static copy => string.Join(' ', copy.Image.TopicsByName.Keys.Order()));
        Assert.Equal(remaining, string.Join(" | ", topics));
    }

    [Fact]
    public async Task The_first_and_the_last_copy_with_the_same_configs_stay_and_are_downloaded_once()
    {
        var (time, cancel) = (new FakeTimeProvider(), TestContext.Current.CancellationToken);
        var cluster = new TestClusterMetadata(Guid.NewGuid(), StaticConfigs.Empty, static (_, _) => { });
        var bucket = new MemoryObjectStore();
        var store = new ObjectStoreClient(bucket, Hour, time, NullLogger.Instance, cancel);
        var backups = new MetadataBackups(store, cluster.Configs, time);
        cluster.CreateOn("orders", [1]);
        foreach (var (index, retentionMs) in "1112221111".Index())
        {
            ConfigChange change = new("retention.ms", $"{retentionMs}");
            SetTopicConfigsRecord record = new(cluster.Image.TopicsByName["orders"].Id, [change]);
            await cluster.DecideAsync(_ => new Decision<bool>([record], true), cancel);
            var copy = new BackedUpMetadata(cluster.Image, index, new Dictionary<string, string>(), null);
            await backups.WriteAsync("backup", new Term(1), new LogIndex(index), Guid.Empty, copy);
        }

        await backups.DeleteOldAsync("backup", delay: Hour, longDelay: TimeSpan.MaxValue);
        var reads = 0;
        bucket.CorruptsRead = () => ++reads < 0;
        await backups.DeleteOldAsync("backup", delay: Hour, longDelay: TimeSpan.MaxValue);

        Assert.Equal(0, reads);
        var newestFirst = await backups.ReadAllAsync("backup", []).ToListAsync(cancel);
        Assert.Equal([9, 8, 6, 5, 3, 2], newestFirst.Select(static copy => copy.TimeMs));
    }
}

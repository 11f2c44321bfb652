using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class MirrorDecisionsTests
{
    private static readonly MirrorImage Mirror = new("kafka", "cluster");
    private static readonly SourceTopic Orders = new("orders", Guid.AllBitsSet, Partitions: 2, []);

    private readonly Controller _controller = new();

    private MetadataImage Image => _controller.Image;

    [Theory]
    [InlineData("*", "", true)]
    [InlineData("a*a", "a", false)]
    [InlineData("a*b*c", "abcbc", true)]
    [InlineData("a.b", "axb", false)]
    [InlineData("orders", "orders.eu", false)]
    public void A_pattern_matches_the_whole_name(string pattern, string name, bool matches) =>
        Assert.Equal(matches, NamePatterns.Matches(pattern, name));

    [Fact]
    public void Overrides_and_differing_essential_defaults_are_copied_and_foreign_configs_are_reported()
    {
        Start();

        var result = Follow(
            Orders with
            {
                Configs =
                [
                    new("retention.ms", "-1", IsOverride: false),
                    new("cleanup.policy", "delete", IsOverride: false),
                    new("segment.ms", "5000", IsOverride: false),
                    new("index.interval.bytes", "5000", IsOverride: false),
                    new("segment.bytes", "2000000", IsOverride: true),
                    new("remote.storage.enable", "true", IsOverride: true),
                    new("confluent.tier.enable", "true", IsOverride: true),
                ],
            }
        );

        Assert.Equal(["retention.ms", "segment.bytes", "segment.ms"], _controller.Topic("orders").Configs.Keys);
        Assert.Equal("confluent.tier.enable", Assert.Single(result.RejectedConfigs).Config.Name);
    }

    [Fact]
    public void A_copy_that_would_leave_the_backup_is_reported()
    {
        Start();
        _controller.Run(BackupDecisions.Begin(Image, "b"));

        var result = Follow(Orders with { Configs = [new("remote.storage.enable", "true", IsOverride: true)] });

        Assert.Equal("remote.storage.enable", Assert.Single(result.RejectedConfigs).Config.Name);
    }

    [Theory]
    [InlineData("1048588", false)]
    [InlineData("1500000000", true)]
    public void A_larger_segment_default_is_copied_only_if_a_batch_needs_it(string batchBytesMax, bool isCopied)
    {
        Start();

        Follow(
            Orders with
            {
                Configs =
                [
                    new("segment.bytes", "2000000000", IsOverride: false),
                    new("max.message.bytes", batchBytesMax, IsOverride: true),
                ],
            }
        );

        Assert.Equal(isCopied, _controller.Topic("orders").Configs.ContainsKey("segment.bytes"));
    }

    [Fact]
    public void A_recreated_source_topic_changes_nothing()
    {
        Start();
        Follow(Orders);

        Follow(Orders with { Id = Controller.Id(99), Partitions = 5 });

        Assert.Equal(2, _controller.Topic("orders").Partitions.Length);
    }

    [Fact]
    public void Another_cluster_cannot_continue_mirrored_topics()
    {
        Start();
        Follow(Orders);

        Assert.Equal(
            ErrorCode.PolicyViolation,
            _controller.Run(MirrorDecisions.Start(Image, Mirror with { ClusterId = "other" })).Error
        );
    }

    [Fact]
    public void A_promotion_is_rejected_if_a_partition_was_added_after_its_check()
    {
        Start();
        Follow(Orders);
        var verified = MirrorDecisions.TopicsToPromote(Image, "kafka", []);

        Follow(Orders with { Partitions = 3 });

        Assert.False(_controller.Run(MirrorDecisions.Promote(Image, "kafka", [], verified, nowMs: 1)).Succeeded);
        Assert.True(_controller.Topic("orders").IsMirrored);
    }

    [Fact]
    public void A_promoted_topic_is_not_followed_again_and_is_forgotten_after_its_watch()
    {
        Start();
        Follow(Orders);
        _controller.Run(MirrorDecisions.Promote(Image, "kafka", [], verified: null, nowMs: 1));

        Assert.False(MirroredTopics.IsFollowed(Image, Mirror, "orders"));
        Assert.Empty(MirrorDecisions.Expire(Image, TopicMirror.WatchMs).Records);
        _controller.Run(MirrorDecisions.Expire(Image, TopicMirror.WatchMs + 1));
        Assert.Null(_controller.Topic("orders").Mirror);
        Assert.Empty(Image.Mirrors);
    }

    [Fact]
    public void A_copy_has_the_replicas_of_its_source_as_far_as_the_brokers_allow()
    {
        Start();
        _controller.Run(_controller.Machine.DecideRegisterBroker(Controller.Broker(2)));

        var result = Follow(Orders with { ReplicationFactor = 3 });

        Assert.Equal(2, _controller.Topic("orders").Partitions[0].Replicas.Length);
        Assert.Equal(1, result.MissingReplicas);
    }

    [Fact]
    public void A_snapshot_keeps_mirrors_and_origins()
    {
        Start();
        Follow(Orders);
        var restored = new MetadataMachine(_controller.Lookup);

        restored.Restore(Controller.Snapshot(Image));

        Assert.Equal(Controller.Describe(Image), Controller.Describe(restored.Image));
    }

    private void Start() => Assert.True(_controller.Run(MirrorDecisions.Start(Image, Mirror)).Succeeded);

    private FollowedTopic Follow(SourceTopic topic) =>
        _controller
            .Run(
                new MirroredTopics(
                    Image,
                    _controller.Lookup,
                    Mirror,
                    new PlacementLimits(),
                    _controller.NextId
                ).Decide([topic])
            )
            .Single();
}

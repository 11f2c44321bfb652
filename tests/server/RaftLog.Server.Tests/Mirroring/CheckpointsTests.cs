using RaftLog.Admin.Models;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Mirroring;
using RaftLog.Server.Mirroring.Controlling;

namespace RaftLog.Server.Tests.Mirroring;

public sealed class CheckpointsTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task A_checkpoint_waits_for_the_records_of_a_topic_that_is_not_created_here(
        long sourceEnd,
        bool isStored
    )
    {
        var clusters = new EmptyStandby(sourceEnd);

        await new Checkpoints("primary", clusters, clusters).RunAsync(TestContext.Current.CancellationToken);

        Assert.Equal(isStored, clusters.HasPositions);
    }

    [Fact]
    public async Task Positions_are_not_stored_after_an_election_has_replaced_their_records()
    {
        var clusters = new EmptyStandby(sourceEnd: 0) { HasLostRecords = true };

        await new Checkpoints("primary", clusters, clusters).RunAsync(TestContext.Current.CancellationToken);

        Assert.False(clusters.HasPositions);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_checkpoint_waits_until_each_of_its_positions_can_be_stored(bool isCopying)
    {
        var clusters = new EmptyStandby(sourceEnd: 0)
        {
            Groups = [new("billing", true, new() { [new("results", 0)] = (0, "") })],
            Copies = [new("results", 0, isCopying ? MirrorCondition.Copying : MirrorCondition.Starting)],
        };

        await new Checkpoints("primary", clusters, clusters).RunAsync(TestContext.Current.CancellationToken);

        Assert.Equal(isCopying, clusters.HasPositions);
    }

    /// <summary>A standby without topics, whose source has one partition.</summary>
    private sealed class EmptyStandby(long sourceEnd) : ICheckpointSource, ICheckpointTarget
    {
        public MetadataImage Image => MetadataImage.Empty;

        public long NowMs => 1000;

        public long? SchemasCopiedAtMs => NowMs;

        internal bool HasLostRecords { get; init; }

        internal List<SourceGroup> Groups { get; init; } = [];

        internal List<MirrorPartition> Copies { get; init; } = [];

        internal bool HasPositions { get; private set; }

        public Task<Dictionary<TopicPartition, long>> ReadStartsAsync(List<TopicImage> topics, CancellationToken ct) =>
            Task.FromResult<Dictionary<TopicPartition, long>>([]);

        public Task<GroupSurvey> ReadPositionsAsync(List<TopicImage> topics, CancellationToken ct) =>
            Task.FromResult(new GroupSurvey([], Groups, [], []));

        public Task<SourceEnds> ReadEndsAsync(CancellationToken ct) =>
            Task.FromResult(new SourceEnds(new() { [new("results", 0)] = sourceEnd }, []));

        public Task<bool> StillHasAsync(SourceEnds ends, CancellationToken ct) => Task.FromResult(!HasLostRecords);

        public Task<MirrorReports> GatherAsync(CancellationToken ct) =>
            Task.FromResult(new MirrorReports([new(Copies, null)], []));

        public Task<List<MirrorProblem>> WritePositionsAsync(
            GroupSurvey survey,
            MirrorReports reports,
            CancellationToken ct
        )
        {
            HasPositions = true;
            return Task.FromResult<List<MirrorProblem>>([]);
        }

        public Task TrimAsync(List<MirroredOffset> starts, CancellationToken ct) => Task.CompletedTask;
    }
}

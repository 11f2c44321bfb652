using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>Connects <see cref="Checkpoints"/> to the source and to this cluster's brokers.</summary>
internal sealed class CheckpointLink(
    SourceCluster source,
    TopicFollower follower,
    GroupFollower groups,
    MirrorCalls calls,
    MirrorServices services
) : ICheckpointSource, ICheckpointTarget
{
    public MetadataImage Image => services.Cluster.Image;

    public long NowMs => services.NowMs;

    /// <summary>The mirror, and the source's metadata at the start of the round. Set before each round.</summary>
    internal (MirrorImage Mirror, SourceMetadata Metadata) Round { get; set; }

    public async Task<Dictionary<TopicPartition, long>> ReadStartsAsync(
        List<TopicImage> topics,
        CancellationToken ct
    ) => (await follower.ReadOffsetsAsync(Round.Metadata, topics, [], SourceLeaders.Earliest, ct)).Known;

    public Task<GroupSurvey> ReadPositionsAsync(List<TopicImage> topics, CancellationToken ct) =>
        groups.ReadAsync(
            Round.Mirror,
            Round.Metadata,
            topics.Select(static topic => topic.Name).ToHashSet(),
            requireStable: false,
            ct
        );

    public async Task<SourceEnds> ReadEndsAsync(CancellationToken ct)
    {
        var (mirror, metadata) = (Round.Mirror, await follower.ReadMetadataAsync(Round.Mirror, ct));
        var mirrored = MirrorDecisions.TopicsToPromote(Image, source.Name, []);
        var uncreated = metadata
            .Topics.Select(static each => each.Name)
            .Where(name => MirroredTopics.IsFollowed(Image, mirror, name))
            .Except(mirrored.Select(static topic => topic.Name));
        return await follower.ReadOffsetsAsync(metadata, mirrored, uncreated, SourceLeaders.Latest, ct);
    }

    public Task<MirrorReports> GatherAsync(CancellationToken ct) => calls.GatherAsync(ct);

    public Task<List<MirrorProblem>> WritePositionsAsync(
        GroupSurvey survey,
        MirrorReports reports,
        CancellationToken ct
    ) => groups.WriteAsync(survey, reports, ct);

    public Task TrimAsync(List<MirroredOffset> starts, CancellationToken ct) =>
        starts.Count == 0
            ? Task.CompletedTask
            : calls.BroadcastAsync(new(source.Name, Trims: starts), MirrorCalls.BrokerTimeout, ct);
}

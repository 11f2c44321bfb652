using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Schemas;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>Connects <see cref="Checkpoints"/> to the source and to this cluster's brokers.</summary>
internal sealed class CheckpointLink(
    SourceCluster source,
    TopicFollower follower,
    GroupFollower groups,
    SchemaFollower? schemas,
    MirrorCalls calls,
    MirrorServices services
) : ICheckpointSource, ICheckpointTarget
{
    public MetadataImage Image => services.Cluster.Image;

    public long NowMs => services.NowMs;

    public long? SchemasCopiedAtMs => schemas is null ? long.MaxValue : schemas.Progress.CopiedAtMs;

    /// <summary>The high watermarks that were read last.</summary>
    internal Dictionary<TopicPartition, long> LastEnds { get; private set; } = [];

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
            promoted: new HashSet<string>(),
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
        var ends = await follower.ReadOffsetsAsync(metadata, mirrored, uncreated, SourceLeaders.Latest, ct);
        LastEnds = ends.Known;
        return ends with { Epochs = Round.Metadata.EpochsOf(ends.Known.Keys) };
    }

    public async Task<bool> StillHasAsync(SourceEnds ends, CancellationToken ct)
    {
        var metadata = await follower.ReadMetadataAsync(Round.Mirror, ct);
        var elected =
            from now in metadata.EpochsOf(ends.Epochs.Keys)
            where now.Value != ends.Epochs[now.Key] && ends.Known[now.Key] > 0
            let leader = metadata.FindLeader(now.Key, new(source.Name, Guid.Empty)).Leader
            group (now.Key, leader) by leader?.Broker;
        foreach (var led in elected)
        {
            if (led.Key is null)
                return false;
            var found = await source.Leaders.FindEpochEndsAsync(
                [
                    .. led.Select(each =>
                        (new SourcePartition(each.Key, Guid.Empty, each.leader!), ends.Epochs[each.Key])
                    ),
                ], // It has a broker.
                ct
            );
            if (!led.All(each => found.GetValueOrDefault(each.Key)?.EndOffset >= ends.Known[each.Key]))
                return false;
        }

        return true;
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

    /// <summary>Lets the replicas compact the records to which the source applies these configs.</summary>
    /// <param name="ends">The source's high watermarks, read before the configs.</param>
    /// <param name="topics">The source's topics with their configs.</param>
    /// <param name="ct">Cancels the wait.</param>
    internal Task LimitCompactionAsync(
        Dictionary<TopicPartition, long> ends,
        List<SourceTopic> topics,
        CancellationToken ct
    )
    {
        List<PartitionCompactionLimit> limits =
        [
            .. from topic in topics
            where topic.IsCompacted
            join copy in MirrorDecisions.TopicsToPromote(Image, source.Name, []) on topic.Name equals copy.Name
            join end in ends on topic.Name equals end.Key.Topic
            select new PartitionCompactionLimit(
                copy.Id,
                end.Key.Partition,
                end.Value,
                topic.NumberOf(TopicConfigs.MinCompactionLagMs) ?? 0,
                topic.NumberOf(TopicConfigs.DeleteRetentionMs) ?? 0
            ),
        ];
        return limits.Count == 0
            ? Task.CompletedTask
            : calls.BroadcastAsync(new(source.Name, CompactionLimits: limits), MirrorCalls.BrokerTimeout, ct);
    }
}

using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>The source's topics that a mirror follows.</summary>
/// <param name="Metadata">The source's metadata.</param>
/// <param name="Topics">The topics whose configs could be read.</param>
/// <param name="Problems">The problems of the other topics.</param>
internal sealed record TopicSurvey(SourceMetadata Metadata, List<SourceTopic> Topics, List<MirrorProblem> Problems);

/// <summary>Creates the source's topics here, and copies their partition counts and configs.</summary>
internal sealed class TopicFollower(SourceCluster source, bool followsSchemas, MirrorServices services)
{
    /// <summary>Bounds the size of a metadata entry, and the time for which one decision holds up the others.</summary>
    private const int TopicsPerDecision = 100;

    /// <summary>The search for hidden topics lists all topic ACLs, and the source logs each denial.</summary>
    private const long HiddenIntervalMs = 60_000;

    private volatile Hidden? _hidden;

    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task<SourceMetadata> ReadMetadataAsync(
        MirrorImage mirror,
        CancellationToken ct,
        bool withOperations = false
    )
    {
        var metadata = (await source.ReadMetadataAsync(topics: null, ct, withOperations)).RequireClusterOf(mirror);

        // The list omits a topic for lack of an ACL too. Only a request by name tells that from a deletion.
        var unlisted = MirrorDecisions
            .TopicsToPromote(services.Cluster.Image, mirror.Source, [])
            .Select(static topic => topic.Name)
            .Except(metadata.Topics.Select(static each => each.Name))
            .ToList();
        return unlisted.Count == 0
            ? metadata
            : metadata.With((await source.ReadMetadataAsync(unlisted, ct)).RequireClusterOf(mirror));
    }

    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task<TopicSurvey> ReadAsync(MirrorImage mirror, CancellationToken ct, bool withOperations = false)
    {
        var metadata = await ReadMetadataAsync(mirror, ct, withOperations);
        var image = services.Cluster.Image;
        var followed = metadata.Topics.Where(each => MirroredTopics.IsFollowed(image, mirror, each.Name)).ToList();
        var configs = await source.ReadConfigsAsync(followed.Select(static each => each.Name), ct);
        var promoted =
            from each in metadata.Topics
            where mirror.Selects(each.Name) && !MirroredTopics.IsFollowed(image, mirror, each.Name)
            select Problems.PromotedNameClash.For(each.Name);
        var survey = new TopicSurvey(metadata, [], [.. promoted]);
        if (metadata.HasSchemaRegistry && !followsSchemas)
            survey.Problems.Add(Problems.SchemasNotCopied);
        foreach (var (name, topic) in followed)
        {
            var (error, values) = configs.GetValueOrDefault(name, (ErrorCode.UnknownServerError, []));
            if (error == ErrorCode.None)
                survey.Topics.Add(
                    new SourceTopic(name, topic.TopicId, topic.Partitions.Count, values)
                    {
                        ReplicationFactor = (short)topic.Partitions.Max(static each => each.ReplicaNodes.Count),
                    }
                );
            else
                survey.Problems.Add(SourceException.Describe(error, AclOperation.DescribeConfigs).For(name));
        }

        return survey;
    }

    /// <summary>
    /// Warns of the selected topics that an ACL may hide. A hidden topic with a copy has its own error.
    /// </summary>
    /// <param name="mirror">Selects the topics.</param>
    /// <param name="isFresh">False to allow a recent result.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task<IEnumerable<MirrorProblem>> FindHiddenAsync(
        MirrorImage mirror,
        bool isFresh,
        CancellationToken ct
    )
    {
        if (isFresh || _hidden is not { } hidden || hidden.Mirror != mirror || services.NowMs >= hidden.ExpiresAtMs)
            _hidden = hidden = new(
                mirror,
                await source.FindHiddenTopicsAsync(mirror, ct),
                services.NowMs + HiddenIntervalMs
            );
        return from name in hidden.Names
            where services.Cluster.Image.TopicsByName.GetValueOrDefault(name)?.Mirror is null
            select Problems.TopicsHidden.For(name);
    }

    /// <summary>Returns the problems that <see cref="FollowAsync"/> would find, and changes nothing.</summary>
    internal IEnumerable<MirrorProblem> Preview(MirrorImage mirror, TopicSurvey survey) =>
        survey.Problems.Concat(Decide(services.Cluster.Image, mirror, survey.Topics).Result.SelectMany(ProblemsOf));

    /// <summary>Commits the changes that the survey calls for, and returns the problems.</summary>
    internal async Task<List<MirrorProblem>> FollowAsync(MirrorImage mirror, TopicSurvey survey, CancellationToken ct)
    {
        List<MirrorProblem> problems = [.. survey.Problems];
        foreach (var topics in survey.Topics.Chunk(TopicsPerDecision))
        {
            // Most rounds change nothing, and so need not occupy the metadata group.
            var (records, results) = Decide(services.Cluster.Image, mirror, topics);
            if (!records.IsEmpty)
                results = await services.Cluster.DecideAsync(
                    machine =>
                        machine.Image.Mirrors.GetValueOrDefault(mirror.Source) is { IsStopped: false } current
                        && current.ClusterId == mirror.ClusterId
                            ? Decide(machine.Image, current, topics)
                            : new([], []),
                    ct
                );
            problems.AddRange(results.SelectMany(ProblemsOf));
        }

        return problems;
    }

    /// <summary>
    /// Reads the source's log start offsets or high watermarks, also of the partitions that this cluster still lacks.
    /// </summary>
    /// <param name="topics">Mirrored topics.</param>
    /// <param name="uncreated">Further topics of the source.</param>
    /// <param name="timestamp"><see cref="SourceLeaders.Earliest"/> or <see cref="SourceLeaders.Latest"/>.</param>
    internal async Task<SourceEnds> ReadOffsetsAsync(
        SourceMetadata metadata,
        List<TopicImage> topics,
        IEnumerable<string> uncreated,
        long timestamp,
        CancellationToken ct
    )
    {
        var (partitions, problems) = (new List<SourcePartition>(), new List<MirrorProblem>());
        var all = topics
            .Select(static topic => (topic.Name, Origin: topic.Mirror!, Count: topic.Partitions.Length)) // They are mirrored.
            .Concat(uncreated.Select(name => (name, new TopicMirror(source.Name, Guid.Empty), 0)));
        foreach (var (topic, origin, count) in all)
        {
            for (var index = 0; index < Math.Max(count, metadata.PartitionCountOf(topic)); index++)
            {
                var name = new TopicPartition(topic, index);
                var (leader, problem) = metadata.FindLeader(name, origin);
                if (leader is not null)
                    partitions.Add(new(name, origin.SourceTopicId, leader));
                else if (problem is not null)
                    problems.Add(problem.For(name.ToString()));
            }
        }

        var found = await source.Leaders.ReadOffsetsAsync(partitions, timestamp, ct);
        return new(
            found
                .Where(static each => each.Value.Problem is null)
                .ToDictionary(static each => each.Key, static each => each.Value.Offset),
            [
                .. problems,
                .. found.Select(static each => each.Value.Problem?.For(each.Key.ToString())).OfType<MirrorProblem>(),
            ]
        );
    }

    private static IEnumerable<MirrorProblem> ProblemsOf(FollowedTopic topic)
    {
        if (topic.HasNameClash)
            yield return Problems.NameClash.For(topic.Name);
        if (topic.Error is { } error)
            yield return Problems.NotCreated(Phrases.WithPeriod(error)).For(topic.Name);
        if (topic.MissingReplicas > 0)
            yield return Problems.FewerReplicas.For(topic.Name);
        foreach (var (config, reason) in topic.RejectedConfigs)
            yield return Problems.RejectedConfig(config, reason).For(topic.Name);
    }

    private Decision<ImmutableArray<FollowedTopic>> Decide(
        MetadataImage image,
        MirrorImage mirror,
        IEnumerable<SourceTopic> topics
    ) =>
        new MirroredTopics(
            image,
            services.Cluster.Configs,
            mirror,
            services.PlacementLimits,
            services.Cluster.NewTopicId
        ).Decide(topics);

    private sealed record Hidden(MirrorImage Mirror, List<string> Names, long ExpiresAtMs);
}

namespace RaftLog.Server.Mirroring;

/// <summary>The controller's findings about one mirror, as of its last rounds.</summary>
/// <param name="Source">The mirror's source.</param>
/// <param name="Problems">The problems of the source, of topics and of groups.</param>
/// <param name="Groups">The number of groups whose offsets were copied; null before the first copy.</param>
/// <param name="GroupsCopiedAtMs">The time at which those offsets were read.</param>
/// <param name="CheckpointAtMs">The time of the last complete checkpoint; null if none is known.</param>
internal sealed record ControllerFindings(
    string Source,
    IReadOnlyList<MirrorProblem> Problems,
    int? Groups = null,
    long? GroupsCopiedAtMs = null,
    long? CheckpointAtMs = null
);

/// <summary>One broker's report on all mirrors.</summary>
/// <param name="Partitions">The partitions that it leads.</param>
/// <param name="Findings">Its findings if it is the controller; otherwise null.</param>
internal sealed record BrokerMirrors(
    IReadOnlyList<MirrorPartition> Partitions,
    IReadOnlyList<ControllerFindings>? Findings
);

/// <summary>Combines the reports of all brokers.</summary>
internal sealed class MirrorReports(IReadOnlyList<BrokerMirrors> reports, IReadOnlyList<Gap> missing)
{
    // A deposed leader may report a partition too. The worse state is the safer one to act on.
    private readonly Dictionary<TopicPartition, MirrorPartition> _partitions = reports
        .SelectMany(static report => report.Partitions)
        .OrderBy(static each => each.State)
        .DistinctBy(static each => (each.Topic, each.Partition))
        .ToDictionary(static each => new TopicPartition(each.Topic, each.Partition));

    internal IReadOnlyList<Gap> Missing => missing;

    internal MirrorPartition this[TopicPartition name] =>
        _partitions.GetValueOrDefault(name) ?? new(name.Topic, name.Partition, MirrorCondition.Unknown);

    internal static IEnumerable<MirrorProblem> ProblemsOf(MirrorPartition partition) =>
        (partition.State == MirrorCondition.Unknown ? Problems.NoLeader : partition.Problem) is { } problem
            ? [problem.For($"{partition.Topic}-{partition.Partition}")]
            : [];

    internal MirrorDetail Describe(MetadataImage image, MirrorImage mirror, bool withPartitions)
    {
        var topics = image
            .TopicsOfMirror(mirror.Source)
            .Select(topic =>
                (topic.Name, Partitions: topic.Partitions.Select(each => this[new(topic.Name, each.Index)]).ToList())
            )
            .ToList();
        var all = topics.SelectMany(static topic => topic.Partitions).ToList();
        var findings = reports
            .SelectMany(static report => report.Findings ?? [])
            .FirstOrDefault(each => each.Source == mirror.Source);
        var problems = MirrorProblem.Merge([.. findings?.Problems ?? [], .. all.SelectMany(ProblemsOf)]);
        return new(
            mirror.Source,
            StateOf(mirror, all, findings),
            mirror.ClusterId,
            new(
                mirror.Topics,
                mirror.ExcludedTopics,
                mirror.Groups,
                mirror.ReplicationFactor,
                mirror.BytesPerSecondMax
            ),
            LagOf(all),
            LagMsOf(all),
            findings?.Groups,
            findings?.GroupsCopiedAtMs,
            topics.ConvertAll(topic => new MirrorTopic(
                topic.Name,
                topic.Partitions.Min(static each => each.State),
                topic.Partitions.Count,
                LagOf(topic.Partitions),
                LagMsOf(topic.Partitions),
                withPartitions ? topic.Partitions : null
            )),
            problems,
            findings?.CheckpointAtMs
                ?? (
                    image.TopicsOfMirror(mirror.Source).Any(static topic => topic.IsMirrored)
                        ? mirror.CheckpointAtMs
                        : null
                )
        );
    }

    /// <summary>A running mirror also needs the controller, for new topics and for group offsets.</summary>
    private static MirrorCondition StateOf(
        MirrorImage mirror,
        List<MirrorPartition> partitions,
        ControllerFindings? findings
    )
    {
        var states = partitions.Select(static each => each.State);
        if (mirror.IsStopped)
            return states.DefaultIfEmpty(MirrorCondition.Stopped).Min();
        return states
            .Append(
                findings is null ? MirrorCondition.Unknown
                : findings.Problems.Any(static each => each.Severity == Severity.Error) ? MirrorCondition.Blocked
                : MirrorCondition.Copying
            )
            .Min();
    }

    private static long? LagOf(List<MirrorPartition> partitions) =>
        partitions.TrueForAll(static each => each.Lag is not null) ? partitions.Sum(static each => each.Lag) : null;

    private static long? LagMsOf(List<MirrorPartition> partitions) =>
        partitions.Exists(static each => each.State == MirrorCondition.Unknown)
            ? null
            : partitions.Max(static each => each.LagMs);
}

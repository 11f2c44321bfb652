using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// The topics of a forced promotion whose retention could delete the last copy soon. Either it would delete every
/// record, or the source has lost records, so that its config may be a rolled-back one.
/// </summary>
/// <param name="promoted">The topics of the promotion.</param>
/// <param name="problems">The promotion's problems.</param>
/// <param name="reports">The leaders' reports.</param>
internal sealed class LastCopies(
    List<TopicImage> promoted,
    List<MirrorProblem> problems,
    MirrorReports reports,
    MirrorServices services
)
{
    private const string Unlimited = "-1";

    private readonly HashSet<string> _lost =
    [
        .. problems.Where(static each => each.IsLossAtSource()).SelectMany(static each => each.Resources),
    ];

    internal IEnumerable<MirrorProblem> Warnings =>
        from topic in Topics
        let earlier = LimitsOf(topic).Select(static each => $"{each.Name}={each.Value}")
        select Problems.RetentionDisabled(string.Join(", ", earlier)).For(topic.Name);

    private List<TopicImage> Topics =>
        field ??= promoted.FindAll(topic =>
            !LimitsOf(topic).IsEmpty && topic.Partitions.Any(each => IsAtRisk(topic, each.Index))
        );

    /// <summary>Returns the records that disable the retention of the topics that still exist.</summary>
    internal IEnumerable<MetadataRecord> RecordsFor(MetadataImage image) =>
        from topic in Topics
        where image.TopicsById.ContainsKey(topic.Id)
        select new SetTopicConfigsRecord(
            topic.Id,
            [.. LimitsOf(topic).Select(static each => each with { Value = Unlimited })]
        );

    private bool IsAtRisk(TopicImage topic, int partition)
    {
        var (name, retentionMs) = (
            new TopicPartition(topic.Name, partition),
            SettingsOf(topic).Get(TopicConfigs.RetentionMs)
        );
        var copy = reports[name];
        return _lost.Contains($"{name}")
            || copy.State == MirrorCondition.Failed
            || (
                copy.State != MirrorCondition.Copying
                && retentionMs >= 0
                && services.NowMs - (copy.NewestRecordAt ?? copy.CompleteAt) > retentionMs
            );
    }

    private TopicSettings SettingsOf(TopicImage topic) =>
        services.Cluster.Configs.TopicSettings(services.Cluster.Image, topic);

    private ImmutableArray<ConfigChange> LimitsOf(TopicImage topic) =>
        [
            .. from config in (TopicConfig<long>[])[TopicConfigs.RetentionMs, TopicConfigs.RetentionBytes]
            let limit = SettingsOf(topic).Get(config)
            where limit >= 0 && SettingsOf(topic).DropsSegmentsByRetention
            select new ConfigChange(config, $"{limit}"),
        ];
}

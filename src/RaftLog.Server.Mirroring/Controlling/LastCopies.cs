using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// The promoted topics whose records the source has lost. Their retention was suspended, and its config may come from
/// a rolled-back source, so it could delete the last copy at once.
/// </summary>
/// <param name="promoted">The topics of a promotion.</param>
/// <param name="problems">The promotion's problems.</param>
internal sealed class LastCopies(IEnumerable<TopicImage> promoted, IEnumerable<MirrorProblem> problems)
{
    private const string Unlimited = "-1";

    private readonly List<TopicImage> _topics =
    [
        .. promoted
            .IntersectBy(
                problems
                    .Where(Problems.IsLossAtSource)
                    .SelectMany(static each => each.Resources)
                    .Select(static partition => partition[..partition.LastIndexOf('-')]),
                static topic => topic.Name
            )
            .Where(static topic =>
                topic.Configs.GetValueOrDefault(TopicConfigs.CleanupPolicy) != "compact" && !ChangesOf(topic).IsEmpty
            ),
    ];

    internal IEnumerable<MirrorProblem> Warnings =>
        from topic in _topics
        let earlier = ChangesOf(topic)
            .Select(each => $"{each.Name}={topic.Configs.GetValueOrDefault(each.Name, "the default")}")
        select Problems.RetentionDisabled(string.Join(", ", earlier)).For(topic.Name);

    /// <summary>Returns the records that disable the retention of the topics that still exist.</summary>
    internal IEnumerable<MetadataRecord> RecordsFor(MetadataImage image) =>
        from topic in _topics
        where image.TopicsById.ContainsKey(topic.Id)
        select new SetTopicConfigsRecord(topic.Id, ChangesOf(topic));

    private static ImmutableArray<ConfigChange> ChangesOf(TopicImage topic) =>
        [
            .. from name in (string[])[TopicConfigs.RetentionMs, TopicConfigs.RetentionBytes]
            where
                topic.Configs.GetValueOrDefault(name, name == TopicConfigs.RetentionBytes ? Unlimited : "") != Unlimited
            select new ConfigChange(name, Unlimited),
        ];
}

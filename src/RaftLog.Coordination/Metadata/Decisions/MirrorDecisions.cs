using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>The controller's decisions that start, stop and end a mirror (ADR 0041).</summary>
public static class MirrorDecisions
{
    /// <summary>Adds a mirror, or replaces its settings and resumes it. Its checkpoint may lack new topics.</summary>
    public static Decision<MetadataResult> Start(MetadataImage image, MirrorImage mirror) =>
        image.Mirrors.TryGetValue(mirror.Source, out var earlier)
        && earlier.ClusterId != mirror.ClusterId
        && image.TopicsOfMirror(mirror.Source).Any(static topic => topic.IsMirrored)
            ? Reject(
                $"Source '{mirror.Source}' is now cluster {mirror.ClusterId}, but its mirrored topics come from cluster {earlier.ClusterId}. Correct its bootstrapServers, or promote those topics with --force."
            )
            : new([new SetMirrorRecord(mirror with { IsStopped = false, CheckpointAtMs = null })], MetadataResult.Done);

    /// <summary>Pauses a mirror. Its topics stay read-only, and are not created again if they are deleted.</summary>
    public static Decision<MetadataResult> Stop(MetadataImage image, string source) =>
        new(
            image.Mirrors.TryGetValue(source, out var mirror) && !mirror.IsStopped
                ? [new SetMirrorRecord(mirror with { IsStopped = true })]
                : [],
            MetadataResult.Done
        );

    /// <summary>Stores the time of a checkpoint, unless the mirror's selection has changed meanwhile.</summary>
    public static Decision<MetadataResult> StoreCheckpoint(MetadataImage image, MirrorImage mirror, long atMs) =>
        new(
            image.Mirrors.GetValueOrDefault(mirror.Source) is { } current && current.HasSelectionOf(mirror)
                ? [new SetMirrorRecord(current with { CheckpointAtMs = atMs })]
                : [],
            MetadataResult.Done
        );

    /// <summary>Lists the mirrored topics that a promotion covers; all of them if there are no patterns.</summary>
    public static List<TopicImage> TopicsToPromote(
        MetadataImage image,
        string source,
        IReadOnlyList<string> patterns
    ) =>
        [
            .. image
                .TopicsOfMirror(source)
                .Where(topic =>
                    topic.IsMirrored && (patterns.Count == 0 || NamePatterns.AnyMatches(patterns, topic.Name))
                ),
        ];

    /// <summary>Makes topics writable. Promoting all topics stops the mirror; promoting some excludes them.</summary>
    /// <param name="source">The mirror's source.</param>
    /// <param name="patterns">See <see cref="TopicsToPromote"/>.</param>
    /// <param name="verified">The topics as they were when they were found to be complete; null to force.</param>
    /// <param name="nowMs">The controller's wall clock.</param>
    public static Decision<MetadataResult> Promote(
        MetadataImage image,
        string source,
        IReadOnlyList<string> patterns,
        IEnumerable<TopicImage>? verified,
        long nowMs
    )
    {
        var topics = TopicsToPromote(image, source, patterns);
        if (verified?.Select(ShapeOf).SequenceEqual(topics.Select(ShapeOf)) == false)
            return Reject("The mirror has gained or lost topics or partitions during the promotion.");
        if (!image.Mirrors.TryGetValue(source, out var mirror))
            return new([], MetadataResult.Done);
        return new(
            [
                new SetMirrorRecord(
                    patterns.Count == 0
                        ? mirror with
                        {
                            IsStopped = true,
                        }
                        : mirror with
                        {
                            ExcludedTopics = [.. mirror.ExcludedTopics.Union(patterns)],
                        }
                ),
                // Mirror is not null: the topics are mirrored.
                .. topics.Select(topic => new SetTopicMirrorRecord(
                    topic.Id,
                    topic.Mirror! with
                    {
                        PromotedAtMs = nowMs,
                    }
                )),
                .. ClusterDecisions.RecordRecoveryTime(image, topics, nowMs),
            ],
            MetadataResult.Done
        );

        static (Guid, int) ShapeOf(TopicImage topic) => (topic.Id, topic.Partitions.Length);
    }

    /// <summary>Forgets the origins whose watch has ended, and the stopped mirrors that have no topics left.</summary>
    public static Decision<MetadataResult> Expire(MetadataImage image, long nowMs)
    {
        var topics = image.TopicsByName.Values.Where(static topic => topic.Mirror is not null).ToLookup(IsExpired);
        var used = topics[false].Select(static topic => topic.Mirror?.Source).ToHashSet();
        return new(
            [
                .. topics[true].Select(static topic => new SetTopicMirrorRecord(topic.Id, null)),
                .. image
                    .Mirrors.Values.Where(mirror => mirror.IsStopped && !used.Contains(mirror.Source))
                    .Select(static mirror => new RemoveMirrorRecord(mirror.Source)),
            ],
            MetadataResult.Done
        );

        bool IsExpired(TopicImage topic) =>
            !topic.IsMirrored && nowMs - topic.Mirror?.PromotedAtMs >= TopicMirror.WatchMs;
    }

    private static bool HasSelectionOf(this MirrorImage mirror, MirrorImage other) =>
        mirror.ClusterId == other.ClusterId
        && mirror.Topics.SequenceEqual(other.Topics)
        && mirror.ExcludedTopics.SequenceEqual(other.ExcludedTopics)
        && mirror.Groups.SequenceEqual(other.Groups);

    private static Decision<MetadataResult> Reject(string message) =>
        new([], new MetadataResult(ErrorCode.PolicyViolation, message));
}

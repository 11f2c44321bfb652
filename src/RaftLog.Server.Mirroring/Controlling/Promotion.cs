using System.Globalization;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Mirroring.Schemas;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// Checks that the source's clients have stopped and that everything is copied, and copies the groups' offsets a last
/// time. The mirror never writes to the source, so two equal samples are the only evidence that it is idle.
/// </summary>
/// <param name="patterns">The topics to promote; empty for all.</param>
/// <param name="topics">Follows new topics and partitions.</param>
/// <param name="groups">Copies the offsets.</param>
/// <param name="checkpoints">Holds an older checkpoint; null before the controller's first round.</param>
/// <param name="target">This cluster.</param>
internal sealed class Promotion(
    MirrorImage mirror,
    IReadOnlyList<string> patterns,
    TopicFollower topics,
    GroupFollower groups,
    Checkpoints? checkpoints,
    ICheckpointTarget target,
    MirrorServices services
)
{
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(3);

    /// <summary>True to copy no offsets, and to report the groups' problems as of the last round.</summary>
    internal required bool IsDryRun { get; init; }

    /// <summary>Null unless the mirror follows a registry.</summary>
    internal required SchemaFollower? Schemas { get; init; }

    /// <summary>Returns the last sample. Its topics may be promoted if it has no errors.</summary>
    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task<Sample> VerifyAsync(CancellationToken ct)
    {
        var first = await TakeSampleAsync(ct);
        if (Problems.HasErrors(first.Problems))
            return first;
        await Task.Delay(QuietPeriod, services.Time, ct);
        var second = await TakeSampleAsync(ct);
        var committed = first.Groups.ToDictionary(static group => group.Id, static group => group.Offsets);
        second.Problems.InsertRange(
            0,
            [
                .. from end in second.Ends
                where first.Ends.GetValueOrDefault(end.Key, -1) != end.Value
                select Problems.StillWritten.For(end.Key.ToString()),
                .. from each in second.Groups
                where committed.GetValueOrDefault(each.Id) is not { } earlier || each.Offsets.Except(earlier).Any()
                select Problems.GroupActive.For(each.Id),
            ]
        );
        if (patterns.Count == 0)
            second.Problems.AddRange(await topics.FindHiddenAsync(mirror, isFresh: true, ct));
        if (Schemas is not null && !Problems.HasErrors(second.Problems))
            second.Problems.AddRange(IsDryRun ? Schemas.Progress.Problems : await Schemas.CopyAsync(scans: true, ct));
        return second;
    }

    private async Task<Sample> TakeSampleAsync(CancellationToken ct)
    {
        var survey = await topics.ReadAsync(mirror, ct);
        var problems = (await topics.FollowAsync(mirror, survey, ct)).FindAll(each =>
            each.Severity == Severity.Error
            && (patterns.Count == 0 || NamePatterns.AnyMatches(patterns, each.Resources[0]))
        );
        var promoted = MirrorDecisions.TopicsToPromote(services.Cluster.Image, mirror.Source, patterns);
        var names = promoted.Select(static topic => topic.Name).ToHashSet();
        var readAtMs = services.NowMs;
        var starts = await topics.ReadOffsetsAsync(survey.Metadata, promoted, [], SourceLeaders.Earliest, ct);
        var found = await ReadGroupsAsync(survey.Metadata, names, ct);
        var ends = await topics.ReadOffsetsAsync(survey.Metadata, promoted, [], SourceLeaders.Latest, ct);
        var reports = await target.GatherAsync(ct);
        problems.AddRange(ends.Unknown);
        problems.AddRange(
            survey
                .Topics.Where(each => names.Contains(each.Name))
                .SelectMany(each => FindHeldWrites(survey.Metadata, each))
        );
        problems.AddRange(
            ends.Known.SelectMany(end =>
                Compare(reports[end.Key], end.Value).Select(each => each.For(end.Key.ToString()))
            )
        );

        // The groups must not get ahead of their output, even if the promotion is then forced.
        if (IsDryRun)
        {
            problems.AddRange(checkpoints?.ProblemsOf(found.Groups) ?? []);
        }
        else if (problems.Count == 0)
        {
            checkpoints?.Discard(names);
            problems.AddRange(
                await Checkpoints.ApplyAsync(target, new(readAtMs, promoted, starts.Known, found, ends), reports, ct)
            );
        }

        problems.AddRange([.. found.Problems, .. found.Notices]);
        problems.AddRange(
            found
                .Groups.Where(static group => !group.IsEmpty)
                .Select(static group => Problems.GroupActive.For(group.Id))
        );
        return new(promoted, ends.Known, found.Groups, problems);
    }

    /// <summary>Reads the offsets in the promoted topics, and reports the groups that also need others.</summary>
    private async Task<GroupSurvey> ReadGroupsAsync(
        SourceMetadata metadata,
        HashSet<string> names,
        CancellationToken ct
    )
    {
        var others = MirrorDecisions
            .TopicsToPromote(services.Cluster.Image, mirror.Source, [])
            .Select(static topic => topic.Name)
            .Except(names)
            .ToHashSet();
        var all = await groups.ReadAsync(mirror, metadata, names.Union(others).ToHashSet(), promoted: names, ct);
        var found = all.Without(others);
        found.Problems.AddRange(
            from pair in all.Groups.Zip(found.Groups)
            where pair.Second.Offsets.Count > 0 && pair.Second.Offsets.Count < pair.First.Offsets.Count
            select Problems.SplitGroup.For(pair.First.Id)
        );
        var image = services.Cluster.Image;
        found.Problems.AddRange(
            from each in found.Groups
            where each is { IsShareGroup: true, Offsets.Count: > 0 }
            let topic = services.Cluster.Configs.GroupSettings(image, each.Id).DeadLetterTopic
            where others.Contains(topic)
            select Problems.DeadLettersStay.For(topic)
        );
        return found with { Groups = found.Groups.FindAll(static group => group.Offsets.Count > 0) };
    }

    /// <summary>Below its minimum ISR, Kafka acknowledges acks=1, but does not advance the high watermark.</summary>
    private static IEnumerable<MirrorProblem> FindHeldWrites(SourceMetadata metadata, SourceTopic topic) =>
        from config in topic.Configs
        where config.Name == TopicConfigs.MinInsyncReplicas
        from partition in metadata.ListBelow(
            topic.Name,
            int.TryParse(config.Value, CultureInfo.InvariantCulture, out var min) ? min : 1
        )
        select Problems.BelowMinIsr.For($"{partition}");

    private static IEnumerable<MirrorProblem> Compare(MirrorPartition copy, long sourceEnd) =>
        copy switch
        {
            { Problem: { } problem } => [problem],
            not { State: MirrorCondition.Copying, EndOffset: not null } => [Problems.NotCopying],
            _ when copy.EndOffset?.Value < sourceEnd => [Problems.Lagging],
            // The leader was asked after the source.
            _ when copy.EndOffset?.Value > sourceEnd => [Problems.StillWritten],
            { HasOpenTransaction: true } => [Problems.OpenTransaction],
            _ => [],
        };

    /// <summary>The state of both clusters at about one time.</summary>
    /// <param name="Topics">The topics to promote.</param>
    /// <param name="Ends">The source's high watermarks.</param>
    /// <param name="Groups">The source's groups that have offsets in those topics.</param>
    /// <param name="Problems">The obstacles, and warnings.</param>
    internal sealed record Sample(
        List<TopicImage> Topics,
        Dictionary<TopicPartition, long> Ends,
        List<SourceGroup> Groups,
        List<MirrorProblem> Problems
    )
    {
        /// <summary>The groups that keep the offsets that they have in this cluster.</summary>
        internal IEnumerable<string> LocalGroups =>
            Problems
                .Where(static each =>
                    each.Code == Mirroring.Problems.GroupMoved.Code || each.Code == Mirroring.Problems.GroupDiffers.Code
                )
                .SelectMany(static each => each.Resources);
    }
}

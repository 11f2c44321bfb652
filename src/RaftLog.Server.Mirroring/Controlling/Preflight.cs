using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Schemas;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>Finds what would keep a mirror from being complete, before it starts. Changes nothing.</summary>
internal sealed class Preflight(
    SourceCluster source,
    TopicFollower topics,
    GroupFollower groups,
    SchemaFollower? schemas,
    MirrorCalls calls,
    MirrorServices services
)
{
    private const long DeleteRetentionMsMin = 3_600_000;

    /// <summary>Bounds the response, which has a message for each pattern.</summary>
    private const int UnmatchedPatternsMax = 100;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task<(TopicSurvey Topics, MirrorReceipt Receipt)> RunAsync(MirrorImage mirror, CancellationToken ct)
    {
        var survey = await topics.ReadAsync(mirror, ct, withOperations: true);
        var followed = survey.Topics.Select(static each => each.Name).ToHashSet();
        var found = await groups.ReadAsync(mirror, survey.Metadata, followed, promoted: new HashSet<string>(), ct);
        List<MirrorProblem> problems =
        [
            .. await ProbeBrokersAsync(mirror, ct),
            .. Unmatched(
                Severity.Error,
                "topic",
                mirror.Topics,
                [
                    .. survey
                        .Metadata.Topics.Select(static each => each.Name)
                        .Where(static name => !MirrorImage.IsReserved(name)),
                ]
            ),
            .. topics.Preview(mirror, survey),
            .. FindMissingSources(mirror, survey.Metadata),
            .. await topics.FindHiddenAsync(mirror, isFresh: true, ct),
            .. from each in survey.Metadata.Topics
            where
                followed.Contains(each.Name)
                && OperationBits.Deny(each.Topic.TopicAuthorizedOperations, AclOperation.Read)
            select Problems.Unauthorized("Read on the topic").For(each.Name),
            .. survey.Topics.SelectMany(Risks),
            .. from each in survey.Metadata.Topics
            where
                MirrorImage.IsReserved(each.Name)
                && NamePatterns.AnyMatches(mirror.Topics, each.Name)
                && !NamePatterns.AnyMatches(mirror.ExcludedTopics, each.Name)
            select Problems.LeftOut.For(each.Name),
            .. from name in followed
            where
                NamePatterns.AnyMatches(
                    services.Cluster.Image.Mirrors.GetValueOrDefault(mirror.Source)?.ExcludedTopics ?? [],
                    name
                ) && mirror.Selects(name)
            select Problems.NoLongerExcluded.For(name),
            .. Unmatched(Severity.Warning, "group", mirror.Groups, found.Listed),
            .. found.Problems,
            .. found.Notices,
            .. source.UsesIam ? [Problems.PoliciesUnknown] : Array.Empty<MirrorProblem>(),
            .. await ListUsersAsync(ct),
            .. await new BrokerComparison(source, services).RunAsync(survey.Metadata, ct),
            .. schemas is null ? [] : await schemas.PreviewAsync(ct),
        ];
        return (
            survey,
            new(
                IsApplied: false,
                [.. survey.Topics.Select(static each => each.Name)],
                found.Groups.ConvertAll(static each => each.Id),
                MirrorProblem.Merge(problems)
            )
        );
    }

    private static IEnumerable<MirrorProblem> Unmatched(
        Severity severity,
        string noun,
        IEnumerable<string> patterns,
        List<string> names
    ) =>
        patterns
            .Distinct()
            .Where(pattern => !names.Exists(name => NamePatterns.Matches(pattern, name)))
            .Take(UnmatchedPatternsMax)
            .Select(pattern =>
                Problems.NoMatch(pattern == NamePatterns.All ? Severity.Warning : severity, noun, pattern)
            );

    /// <summary>Warns of copies whose source topic is gone. The other topics can still be copied.</summary>
    private IEnumerable<MirrorProblem> FindMissingSources(MirrorImage mirror, SourceMetadata metadata) =>
        from topic in MirrorDecisions.TopicsToPromote(services.Cluster.Image, mirror.Source, [])
        let problem = metadata.FindLeader(new(topic.Name, 0), topic.Mirror!).Problem // The topic is mirrored.
        where problem == Problems.Recreated || problem == Problems.Deleted
        select problem.For(topic.Name) with
        {
            Severity = Severity.Warning,
        };

    private IEnumerable<MirrorProblem> Risks(SourceTopic topic)
    {
        if (topic.ValueOf(TopicConfigs.RemoteStorageEnable) == "true" && !services.Cluster.Configs.HasObjectStore)
            yield return Problems.Tiered.For(topic.Name);
        if (topic.IsCompacted && topic.NumberOf(TopicConfigs.DeleteRetentionMs) < DeleteRetentionMsMin)
            yield return Problems.ShortDeleteRetention.For(topic.Name);
    }

    /// <summary>Every broker may come to lead a mirrored partition.</summary>
    private async Task<IEnumerable<MirrorProblem>> ProbeBrokersAsync(MirrorImage mirror, CancellationToken ct)
    {
        var (responses, missing) = await calls.BroadcastAsync(
            new MirrorRequest(mirror.Source, Probes: true),
            ProbeTimeout,
            ct
        );
        var problems =
            from each in responses
            let problem = each.Response.Problem
                ?? (
                    each.Response.ClusterId == mirror.ClusterId
                        ? null
                        : Problems.OtherCluster(mirror.ClusterId, each.Response.ClusterId)
                )
            where problem is not null
            select problem.For($"broker {each.Broker}");
        return problems.Concat(
            missing.Select(static gap => Problems.Unavailable(gap.Reason) with { Severity = Severity.Warning })
        );
    }

    /// <summary>The mirror works without the right to list users.</summary>
    private async Task<IEnumerable<MirrorProblem>> ListUsersAsync(CancellationToken ct)
    {
        try
        {
            var users = (await source.ListUsersAsync(ct)).FindAll(name =>
                !services.Cluster.Image.Users.ContainsKey(name)
            );
            return users.Count > 0 ? [Problems.Users.For(users)] : [];
        }
        catch (SourceException e)
        {
            return
            [
                e.Problem with
                {
                    Severity = Severity.Warning,
                    Message = $"The source's SCRAM users are not listed. {e.Message}",
                },
            ];
        }
    }
}

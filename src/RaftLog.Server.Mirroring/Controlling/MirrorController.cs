using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Configuration;
using RaftLog.Server.Mirroring.Calls;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// Starts, stops and promotes mirrors on the controller. A mirror whose source is no longer configured can still be
/// stopped, or promoted by force.
/// </summary>
internal sealed class MirrorController(
    IReadOnlyDictionary<string, SourceController> sources,
    MirrorCalls calls,
    MirrorServices services
)
{
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(10);

    /// <summary>A forced promotion waits for elections, but an offline partition must not prevent it.</summary>
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Null unless this broker is the controller.</summary>
    internal List<ControllerFindings>? Findings =>
        services.Cluster.IsController
            ?
            [
                .. services
                    .Cluster.Image.Mirrors.Values.Where(static mirror => !mirror.IsStopped)
                    .Select(mirror =>
                        sources.TryGetValue(mirror.Source, out var source)
                            ? source.Findings
                            : new(mirror.Source, [NotConfigured(mirror.Source)])
                    )
                    .OfType<ControllerFindings>(),
            ]
            : null;

    internal Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll([
            Rounds.RunAsync(ExpireAsync, services.Time, services.Logger, stopping),
            .. sources.Values.Select(source => source.RunAsync(stopping)),
        ]);

    internal Task<MirrorReceipt> StartAsync(string name, MirrorStart start, CancellationToken ct) =>
        sources.TryGetValue(name, out var source)
            ? source.StartAsync(start, ct)
            : throw new MirrorException(
                ErrorCode.ResourceNotFound,
                $"The controller, broker {services.Cluster.SelfId}, has no source '{name}' in {MirrorSourceKeys.Name}. {(sources.Count == 0 ? "It has none." : $"It has {Phrases.List(sources.Keys)}.")}"
            );

    internal async Task<MirrorReceipt> StopAsync(string name, MirrorStop stop, CancellationToken ct)
    {
        var topics = MirrorDecisions.TopicsToPromote(services.Cluster.Image, Find(name).Source, []);
        if (!stop.DryRun)
        {
            await services.Cluster.DecideAsync(machine => MirrorDecisions.Stop(machine.Image, name), ct);
            MirrorLog.Stopped(services.Logger, name);
        }

        return new(!stop.DryRun, topics.ConvertAll(static topic => topic.Name), [], []);
    }

    /// <summary>Promotes once, or returns the obstacles. A forced repetition only raises the offsets again.</summary>
    internal async Task<MirrorReceipt> PromoteAsync(string name, MirrorPromotion promotion, CancellationToken ct)
    {
        var (mirror, patterns) = (Find(name), promotion.Topics ?? []);
        if (patterns.FirstOrDefault(pattern => TopicsOf(name, [pattern]).Count == 0) is { } unmatched)
            throw new MirrorException(
                ErrorCode.ResourceNotFound,
                $"The pattern '{unmatched}' matches no topic of the mirror of '{name}'."
            );
        if (
            (mirror.IsStopped || patterns.Count > 0)
            && MirrorDecisions.TopicsToPromote(services.Cluster.Image, name, patterns).Count == 0
        )
        {
            var names = TopicsOf(name, patterns);
            var promoted = services.Cluster.Image.TopicsOfMirror(name).IntersectBy(names, static topic => topic.Name);
            var problems = promotion is { Force: true, DryRun: false }
                ? await RaiseOffsetsAsync(name, [.. promoted], isForced: true, ct)
                : [];
            return new(!promotion.DryRun, names, [], problems);
        }

        var sample =
            mirror.IsStopped ? new([], [], [], [Problems.Stopped])
            : sources.TryGetValue(name, out var source) ? await source.VerifyAsync(mirror, promotion, ct)
            : new Promotion.Sample([], [], [], [NotConfigured(name)]);
        var isApplied = !promotion.DryRun && (promotion.Force || !Problems.HasErrors(sample.Problems));
        var topics = MirrorDecisions.TopicsToPromote(services.Cluster.Image, name, patterns);
        var lastCopies = new LastCopies(
            promotion.Force ? topics : [],
            sample.Problems,
            promotion.Force ? await calls.GatherAsync(ct) : new([], []),
            services
        );
        sample.Problems.AddRange(lastCopies.Warnings);
        if (isApplied)
        {
            sample.Problems.AddRange(await RaiseOffsetsAsync(name, topics, promotion.Force, ct));
            var verified = promotion.Force ? null : sample.Topics;
            var result = await services.Cluster.DecideAsync(
                machine =>
                {
                    var (records, result) = MirrorDecisions.Promote(
                        machine.Image,
                        name,
                        patterns,
                        verified,
                        services.NowMs
                    );
                    return new Decision<MetadataResult>([.. lastCopies.RecordsFor(machine.Image), .. records], result);
                },
                ct
            );
            isApplied = result.Succeeded;
            if (isApplied)
                MirrorLog.Promoted(services.Logger, name, TopicsOf(name, patterns).Count, promotion.Force);
            else
                sample.Problems.Add(Problems.NotCopying with { Message = result.Message ?? "" });
        }

        return new(
            isApplied,
            TopicsOf(name, patterns),
            [.. sample.Groups.Select(static group => group.Id).Except(sample.LocalGroups)],
            MirrorProblem.Merge(sample.Problems)
        );
    }

    /// <summary>Without force, the offsets were just copied, so they are as high as at the source.</summary>
    private async Task<List<MirrorProblem>> RaiseOffsetsAsync(
        string source,
        List<TopicImage> topics,
        bool isForced,
        CancellationToken ct
    )
    {
        var raiser = new OffsetRaiser(source, topics, addsMissing: isForced, calls, services);
        var unconfirmed = await raiser.RunAsync(isForced ? LeaderTimeout : TimeSpan.Zero, ct);
        return isForced && unconfirmed.Count > 0
            ? [Problems.OffsetsNotRaised.For(unconfirmed.Select(static each => $"{each}"))]
            : [];
    }

    private List<string> TopicsOf(string source, IReadOnlyList<string> patterns) =>
        [
            .. services
                .Cluster.Image.TopicsOfMirror(source)
                .Select(static topic => topic.Name)
                .Where(topic => patterns.Count == 0 || NamePatterns.AnyMatches(patterns, topic)),
        ];

    private MirrorProblem NotConfigured(string source) => Problems.NotConfigured(services.Cluster.SelfId, source);

    private MirrorImage Find(string name) =>
        services.Cluster.Image.Mirrors.GetValueOrDefault(name)
        ?? throw new MirrorException(ErrorCode.ResourceNotFound, $"There is no mirror of '{name}'.");

    private async Task<TimeSpan> ExpireAsync(CancellationToken ct)
    {
        try
        {
            if (
                services.Cluster is { IsController: true, Image: { Mirrors.IsEmpty: false } image }
                && !MirrorDecisions.Expire(image, services.NowMs).Records.IsEmpty
            )
                await services.Cluster.DecideAsync(
                    machine => MirrorDecisions.Expire(machine.Image, services.NowMs),
                    ct
                );
        }
        catch (MetadataUnavailableException)
        {
            // The next controller does it.
        }

        return ExpiryInterval;
    }
}

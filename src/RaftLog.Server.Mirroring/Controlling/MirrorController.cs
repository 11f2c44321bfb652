using RaftLog.Coordination.ConsumerGroups;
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

    /// <summary>Promotes once, or returns the obstacles. Repeating it after its success changes nothing.</summary>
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
            return new(!promotion.DryRun, TopicsOf(name, patterns), [], []);
        var sample =
            mirror.IsStopped ? new([], [], [], [Problems.Stopped])
            : sources.TryGetValue(name, out var source) ? await source.VerifyAsync(mirror, promotion, ct)
            : new Promotion.Sample([], [], [], [NotConfigured(name)]);
        var isApplied = !promotion.DryRun && (promotion.Force || !Problems.HasErrors(sample.Problems));
        if (isApplied)
        {
            // Without force, the offsets were just copied, so they are as high as at the source.
            if (!await TryRaiseOffsetsAsync(name, promotion, ct) && promotion.Force)
                sample.Problems.Add(Problems.OffsetsNotRaised);
            var result = await services.Cluster.DecideAsync(
                machine =>
                    MirrorDecisions.Promote(
                        machine.Image,
                        name,
                        patterns,
                        promotion.Force ? null : sample.Topics,
                        services.NowMs
                    ),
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

    /// <summary>A partition trims before its checkpoint if its disk is full, or the source has overtaken it.</summary>
    private async Task<bool> TryRaiseOffsetsAsync(string source, MirrorPromotion promotion, CancellationToken ct)
    {
        var (responses, _) = await calls.BroadcastAsync(new(source, Trims: []), MirrorCalls.BrokerTimeout, ct);
        var starts = responses.SelectMany(static each => each.Response.Starts ?? []).ToList();
        var byPartition = starts.ToLookup(static each => new TopicPartition(each.Topic, each.Partition));
        List<MirroredOffset> newPartitions =
        [
            .. from topic in MirrorDecisions.TopicsToPromote(services.Cluster.Image, source, promotion.Topics ?? [])
            from partition in topic.Partitions
            let name = new TopicPartition(topic.Name, partition.Index)
            where promotion.Force && sources.GetValueOrDefault(source)?.HadRecordsAtCheckpoint(name) != true
            select byPartition[name].FirstOrDefault(new MirroredOffset(topic.Name, topic.Id, partition.Index, 0, "")),
        ];
        if (starts.Count + newPartitions.Count == 0)
            return true;
        (responses, var missing) = await calls.BroadcastAsync(
            new(source, MinOffsets: starts, NewPartitions: newPartitions),
            MirrorCalls.BrokerTimeout,
            ct
        );
        return missing.Count == 0 && responses.TrueForAll(static each => each.Response.Problem is null);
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

using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Schemas;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>The controller's work for one source. It is idle while this broker is not the controller.</summary>
internal sealed class SourceController(
    SourceCluster source,
    SchemaFollower? schemas,
    MirrorCalls calls,
    OffsetWriter writer,
    MirrorServices services
) : IDisposable
{
    /// <summary>
    /// The pause is at least this multiple of a round's duration, so that a large source is read less often.
    /// </summary>
    private const int PausePerDuration = 4;

    /// <summary>Each change of the metadata causes work on every broker, and an upload to the backup.</summary>
    private const long CheckpointStoreIntervalMs = 300_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);

    /// <summary>A forced promotion does not wait long for a source that may be lost.</summary>
    private static readonly TimeSpan ForcedTimeout = TimeSpan.FromSeconds(10);

    private readonly TopicFollower _topics = new(source, followsSchemas: schemas is not null, services);
    private readonly GroupFollower _groups = new(source, calls, writer, services);
    private readonly ProblemLogger _problems = new(source.Name, services.Logger);

    /// <summary>Keeps offsets that were read earlier from overwriting those that a promotion has read.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    private volatile ControllerFindings? _findings;
    private List<MirrorProblem> _lasting = [];
    private CheckpointLink? _link;
    private Checkpoints? _checkpoints;

    /// <summary>Null before the first round as controller, and while the mirror is stopped.</summary>
    internal ControllerFindings? Findings => RunningMirror is null ? null : _findings;

    private CheckpointLink Link => _link ??= new(source, _topics, _groups, schemas, calls, services);

    private MirrorImage? RunningMirror =>
        services.Cluster.IsController
        && services.Cluster.Image.Mirrors.GetValueOrDefault(source.Name) is { IsStopped: false } mirror
            ? mirror
            : null;

    internal Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(
            Rounds.RunAsync(RunRoundAsync, services.Time, services.Logger, stopping),
            schemas is null
                ? Task.CompletedTask
                : Rounds.RunAsync(ct => CopySchemasAsync(schemas, ct), services.Time, services.Logger, stopping)
        );

    /// <exception cref="MirrorException">The source cannot be read, or the mirror cannot be started.</exception>
    internal async Task<MirrorReceipt> StartAsync(MirrorStart start, CancellationToken ct)
    {
        try
        {
            var clusterId = (await source.ReadMetadataAsync([], ct)).ClusterId;
            var mirror = WithSettings(
                services.Cluster.Image.Mirrors.GetValueOrDefault(source.Name) ?? new(source.Name, clusterId),
                start.Settings ?? new()
            ) with
            {
                ClusterId = clusterId,
                IsStopped = false,
            };
            Require(MirrorDecisions.Start(services.Cluster.Image, mirror).Result);
            var (survey, receipt) = await new Preflight(source, _topics, _groups, schemas, calls, services).RunAsync(
                mirror,
                ct
            );
            if (start.DryRun || (Problems.HasErrors(receipt.Problems) && !start.Force))
                return receipt;
            Require(await services.Cluster.DecideAsync(machine => MirrorDecisions.Start(machine.Image, mirror), ct));
            schemas?.Reset();
            MirrorLog.Started(
                services.Logger,
                source.Name,
                string.Join(',', mirror.Topics),
                string.Join(',', mirror.Groups)
            );
            _findings = new(source.Name, await _topics.FollowAsync(mirror, survey, ct));
            return receipt with { IsApplied = true };
        }
        catch (SourceException e)
        {
            return new(IsApplied: false, [], [], [e.Problem]);
        }
    }

    /// <summary>Lists the obstacles to a promotion, and copies the groups' offsets as far as possible.</summary>
    internal async Task<Promotion.Sample> VerifyAsync(MirrorImage mirror, MirrorPromotion request, CancellationToken ct)
    {
        var (patterns, isForced) = (request.Topics ?? [], request.Force);
        using var limit = new CancellationTokenSource(
            isForced ? ForcedTimeout : Timeout.InfiniteTimeSpan,
            services.Time
        );
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            return await TakeTurnAsync(
                () =>
                    new Promotion(mirror, patterns, _topics, _groups, _checkpoints, Link, services)
                    {
                        IsDryRun = request.DryRun,
                        Schemas = schemas,
                    }.VerifyAsync(either.Token),
                either.Token
            );
        }
        catch (SourceException e)
        {
            return await DescribeOutageAsync(e.Problem, isForced, ct);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return await DescribeOutageAsync(
                Problems.Unreachable(
                    $"The source could not be checked within {DisplayFormat.Duration(ForcedTimeout)}."
                ),
                isForced,
                ct
            );
        }
    }

    public void Dispose()
    {
        _turn.Dispose();
        schemas?.Dispose();
    }

    private static void Require(MetadataResult result)
    {
        if (!result.Succeeded)
            throw new MirrorException(result.Error, result.Message ?? "");
    }

    private static MirrorImage WithSettings(MirrorImage mirror, MirrorSettings settings) =>
        mirror with
        {
            Topics = [.. settings.Topics ?? mirror.Topics],
            ExcludedTopics = [.. settings.ExcludedTopics ?? mirror.ExcludedTopics],
            Groups = [.. settings.Groups ?? mirror.Groups],
            ReplicationFactor = settings.ReplicationFactor ?? mirror.ReplicationFactor,
            BytesPerSecondMax = settings.BytesPerSecondMax ?? mirror.BytesPerSecondMax,
        };

    /// <summary>
    /// A forced promotion also reports the topics and partitions that were incomplete before the outage.
    /// </summary>
    private async Task<Promotion.Sample> DescribeOutageAsync(MirrorProblem outage, bool isForced, CancellationToken ct)
    {
        var image = services.Cluster.Image;
        var known =
            isForced && image.Mirrors.TryGetValue(source.Name, out var mirror)
                ? (await calls.GatherAsync(ct)).Describe(image, mirror, withPartitions: false).Problems
                : [];
        return new([], [], [], [outage, .. known.Where(each => each.Code != outage.Code)]);
    }

    private async Task<T> TakeTurnAsync<T>(Func<Task<T>> work, CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        try
        {
            return await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Runs beside the rounds, so that a slow registry holds back no topic and no group.</summary>
    private async Task<TimeSpan> CopySchemasAsync(SchemaFollower follower, CancellationToken ct)
    {
        if (RunningMirror is not { } mirror)
        {
            follower.Reset();
            return IdleInterval;
        }

        try
        {
            // The empty registry of a new cluster at the source's address would delete every subject.
            (await source.ReadMetadataAsync([], ct)).RequireClusterOf(mirror);
        }
        catch (SourceException)
        {
            follower.OnSourceOutage();
            return Interval; // The rounds report it.
        }

        var started = services.Time.GetTimestamp();
        await follower.CopyAsync(scans: false, ct);
        return follower.ReadsOnlyChanges ? Interval : PauseAfter(started);
    }

    private TimeSpan PauseAfter(long started) =>
        TimeSpan.FromTicks(
            Math.Clamp(services.Time.GetElapsedTime(started).Ticks * PausePerDuration, Interval.Ticks, PauseMax.Ticks)
        );

    private async Task<TimeSpan> RunRoundAsync(CancellationToken ct)
    {
        if (RunningMirror is not { } mirror)
        {
            (_findings, _checkpoints, _lasting) = (null, null, []);
            _groups.Deletions.Reset();
            return IdleInterval;
        }

        var started = services.Time.GetTimestamp();
        var (checkpoints, pause) = (_checkpoints ??= new(source.Name, Link, Link), Interval);
        var earlierAtMs = checkpoints.CompleteAtMs;
        List<MirrorProblem> problems = [];
        try
        {
            var earlierEnds = Link.LastEnds;
            var survey = await _topics.ReadAsync(mirror, ct);
            problems.AddRange(await _topics.FollowAsync(mirror, survey, ct));
            problems.AddRange(await _topics.FindHiddenAsync(mirror, isFresh: false, ct));
            await Link.LimitCompactionAsync(earlierEnds, survey.Topics, ct);
            problems.AddRange(
                await TakeTurnAsync(
                    async () =>
                    {
                        Link.Round = (mirror, survey.Metadata);
                        await checkpoints.RunAsync(ct);
                        return checkpoints.Findings;
                    },
                    ct
                )
            );
            pause = PauseAfter(started);
        }
        catch (SourceException e)
        {
            // The problems of topics and groups last, even if they cannot be confirmed.
            problems = [e.Problem, .. _lasting];
            _groups.Deletions.Reset();
        }
        catch (MetadataUnavailableException)
        {
            return IdleInterval;
        }

        _lasting = problems.FindAll(static each => each.Resources.Count > 0);
        problems.AddRange(schemas?.Progress.Problems ?? []);
        if (checkpoints.AwaitsSchemas && !Problems.HasErrors(schemas?.Progress.Problems ?? []))
            problems.Add(Problems.SchemasBehind);
        _findings = new(
            source.Name,
            problems,
            checkpoints.Groups,
            checkpoints.GroupsReadAtMs,
            checkpoints.CompleteAtMs ?? mirror.CheckpointAtMs
        );
        _problems.Log(problems);
        if (checkpoints.CompleteAtMs is { } completeAtMs)
            await StoreCheckpointAsync(
                mirror,
                completeAtMs,
                Problems.HasErrors(problems) && completeAtMs == earlierAtMs,
                ct
            );
        return pause;
    }

    /// <summary>
    /// A later controller cannot complete a checkpoint if the source is lost. An older time only overstates the loss,
    /// so the time is stored rarely, and when the mirror stalls.
    /// </summary>
    private async Task StoreCheckpointAsync(MirrorImage mirror, long atMs, bool isStalled, CancellationToken ct)
    {
        if (
            mirror.CheckpointAtMs is { } stored
            && (atMs == stored || (!isStalled && Math.Abs(atMs - stored) < CheckpointStoreIntervalMs))
        )
            return;
        try
        {
            await services.Cluster.DecideAsync(
                machine => MirrorDecisions.StoreCheckpoint(machine.Image, mirror, atMs),
                ct
            );
        }
        catch (MetadataUnavailableException)
        {
            // The earlier time stays valid.
        }
    }
}

using RaftLog.Admin;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.Mirroring.Calls;
using RaftLog.Server.Mirroring.Controlling;
using RaftLog.Server.Mirroring.Copying;
using RaftLog.Server.Mirroring.Schemas;
using RaftLog.Server.Mirroring.Sources;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Mirroring;

/// <summary>
/// A broker's part in all mirrors (ADR 0041). Assembles the parts, and serves the admin API. Thread-safe.
/// </summary>
internal sealed class MirrorService : IAsyncDisposable
{
    private readonly MirrorServices _services;
    private readonly Dictionary<string, SourceCluster> _sources = [];
    private readonly Dictionary<string, SourceCopier> _copiers = [];
    private readonly Dictionary<string, SourceController> _controllers = [];
    private readonly MirrorController _controller;
    private readonly MirrorCalls _calls;
    private readonly OffsetWriter _offsets;
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <exception cref="BrokerStartException">A source's file cannot be read.</exception>
    internal MirrorService(
        IEnumerable<MirrorSourceOptions> sources,
        GroupCoordinator groups,
        ShareStateService shares,
        IPeerCalls peers,
        MirrorServices services
    )
    {
        (_services, _calls, _offsets) = (
            services,
            new MirrorCalls(peers, HandleAsync, services),
            new OffsetWriter(groups, shares, services)
        );
        var memory = new CopyMemory(services.MemoryBytesMax);
        foreach (var (index, configured) in sources.Index())
        {
            var path = $"{MirrorSourceKeys.Name}.{index}";
            var (options, renewals) = SourceClientOptions.Of(configured, path, services);
            var password = SecretFileChecks.OpenRegistryFiles(configured, path, services.Logger);
            var schemas = configured.SchemaRegistry.Url is null
                ? null
                : new SchemaFollower(configured.Name, configured.SchemaRegistry, password, services);
            var source = _sources[configured.Name] = new SourceCluster(configured.Name, options, renewals)
            {
                UsesIam = configured.Sasl.Mechanism == ListenerSaslMechanism.AwsMskIam,
            };
            _copiers[source.Name] = new SourceCopier(source, memory, services);
            _controllers[source.Name] = new SourceController(source, schemas, _calls, _offsets, services);
        }

        _controller = new MirrorController(_controllers, _calls, services);
    }

    internal void Register(PeerCallDispatcher dispatcher) => _calls.Register(dispatcher);

    /// <summary>Starts the background work. Call it once the broker has applied the current metadata.</summary>
    internal void Start() =>
        _running = Task.WhenAll([
            _controller.RunAsync(_stopping.Token),
            .. _copiers.Values.Select(copier => copier.RunAsync(_stopping.Token)),
        ]);

    /// <summary>Describes the mirrors from the reports of all brokers.</summary>
    internal async Task<MirrorList> ListAsync(bool withPartitions, CancellationToken ct)
    {
        var image = _services.Cluster.Image;
        var reports = image.Mirrors.IsEmpty ? new MirrorReports([], []) : await _calls.GatherAsync(ct);
        return new(
            [.. image.Mirrors.Values.Select(mirror => reports.Describe(image, mirror, withPartitions))],
            [.. _sources.Keys],
            reports.Missing
        );
    }

    /// <summary>Has the controller start, stop or promote a mirror.</summary>
    /// <exception cref="MirrorException">The request is rejected, or its outcome is unknown.</exception>
    internal async Task<MirrorReceipt> ChangeAsync(MirrorRequest request)
    {
        var cluster = _services.Cluster;
        if (cluster.Controller is not { IsNone: false } controller)
            throw new MirrorException(ErrorCode.NotController, "Nothing was changed, because there is no controller.");
        var response = await _calls.CallAsync(controller, request, AdminContract.MirrorTimeout, CancellationToken.None);

        // The caller's next request to this broker should see the change, which is committed either way.
        await (
            (Task)cluster.CallControllerAsync(PeerCallKind.ConfirmMetadata, default, CancellationToken.None)
        ).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return response.Receipt ?? throw new InvalidDataException("The response lacks the receipt.");
    }

    /// <summary>
    /// Returns null unless this broker leads the partition, and it is mirrored or was promoted recently.
    /// </summary>
    internal MirrorPartition? Describe(RaftGroupId id)
    {
        var image = _services.Cluster.Image;
        return
            image.TryGetTopic(id.TopicId, out var topic)
            && topic.Mirror is { } origin
            && image.Mirrors.TryGetValue(origin.Source, out var mirror)
            && _services.Partitions.TryGet(id, out var partition)
            && partition.Status.CanServe
            ? Describe(new LedPartition(mirror, origin, partition))
            : null;
    }

    internal MirrorSample Sample() =>
        new(
            [.. LedPartitions().Select(led => (led.Mirror.Source, Describe(led)))],
            [
                .. (_controller.Findings ?? []).SelectMany(static each =>
                    each.Problems.Select(problem => (each.Source, problem))
                ),
            ]
        )
        {
            CheckpointAges =
            [
                .. from each in _controller.Findings ?? []
                select (each.Source, (_services.NowMs - each.CheckpointAtMs) ?? double.PositiveInfinity),
            ],
        };

    /// <summary>
    /// Names only the codes of errors, because users without Alter on the cluster can read the check. Null if the
    /// cluster has no mirror.
    /// </summary>
    internal BrokerCheck? CheckHealth()
    {
        if (_services.Cluster.Image.Mirrors.IsEmpty)
            return null;
        var codes = Sample().Errors.Select(static each => each.Problem.Code).Distinct().ToList();
        return new("mirrors", codes.Count == 0, codes.Count == 0 ? "no errors" : Phrases.List(codes), IsAdvisory: true);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        foreach (var controller in _controllers.Values)
            controller.Dispose();
        foreach (var source in _sources.Values)
            await source.DisposeAsync();
    }

    private IEnumerable<LedPartition> LedPartitions()
    {
        var image = _services.Cluster.Image;
        return image.Mirrors.Values.SelectMany(mirror => LedPartition.Of(image, mirror, _services.Partitions));
    }

    private MirrorPartition Describe(LedPartition led)
    {
        if (_copiers.TryGetValue(led.Mirror.Source, out var copier))
            return copier.Describe(led);
        return led.IsCopied
            ? led.Describe() with
            {
                State = MirrorCondition.Blocked,
                Problem = NotConfigured(led.Mirror.Source),
            }
            : led.Describe();
    }

    private MirrorProblem NotConfigured(string source) => Problems.NotConfigured(_services.Cluster.SelfId, source);

    private async Task<MirrorResponse> HandleAsync(MirrorRequest request)
    {
        var (source, ct) = (request.Source, _stopping.Token);
        if (
            (request.Start ?? request.Stop ?? (object?)request.Promotion) is not null
            && !_services.Cluster.IsController
        )
            throw new MetadataUnavailableException(ErrorCode.NotController);
        return request switch
        {
            { Start: { } start } => new(Receipt: await _controller.StartAsync(source, start, ct)),
            { Stop: { } stop } => new(Receipt: await _controller.StopAsync(source, stop, ct)),
            { Promotion: { } promotion } => new(Receipt: await _controller.PromoteAsync(source, promotion, ct)),
            { Offsets: { } offsets } => new(Offsets: await _offsets.WriteAsync(offsets, request.ShareGroups ?? [])),
            { Trims: { } trims } => new(Starts: await TrimAsync(source, trims)),
            { MinOffsets: { } minOffsets } => await _offsets.RaiseAsync(minOffsets, request.NewPartitions ?? []),
            { CompactionLimits: { } limits } => LimitCompaction(limits),
            { ListsOffsets: true } => await _offsets.ListAsync(),
            { Probes: true } => await ProbeAsync(source, ct),
            _ => new(Report: new([.. LedPartitions().Select(Describe)], _controller.Findings)),
        };
    }

    private async Task<List<MirroredOffset>> TrimAsync(string source, IReadOnlyList<MirroredOffset> trims)
    {
        var led = LedPartitions()
            .Where(each => each.Mirror.Source == source)
            .Select(static each => each.Partition)
            .ToList();
        await Task.WhenAll(
            from partition in led
            join trim in trims on partition.Id equals new RaftGroupId(trim.TopicId, trim.Partition)
            where trim.Offset > partition.Status.LogStartOffset.Value
            select partition.Mirror.TrimAsync(new Offset(trim.Offset))
        );
        return
        [
            .. from partition in led
            let start = partition.Status.LogStartOffset.Value
            select new MirroredOffset(partition.Name.Topic, partition.Id.TopicId, partition.Id.Partition, start, ""),
        ];
    }

    /// <summary>Followers keep the limits too, because they may lead before the next round.</summary>
    private MirrorResponse LimitCompaction(IReadOnlyList<PartitionCompactionLimit> limits)
    {
        foreach (var each in limits)
        {
            if (_services.Partitions.TryGet(new RaftGroupId(each.TopicId, each.Partition), out var partition))
                partition.Mirror.LimitCompaction(new(new Offset(each.End), each.MinLagMs, each.DeleteRetentionMs));
        }

        return new();
    }

    private async Task<MirrorResponse> ProbeAsync(string name, CancellationToken ct)
    {
        try
        {
            return _sources.TryGetValue(name, out var source)
                ? new(ClusterId: (await source.ReadMetadataAsync([], ct)).ClusterId)
                : new(Problem: NotConfigured(name));
        }
        catch (SourceException e)
        {
            return new(Problem: e.Problem);
        }
    }
}

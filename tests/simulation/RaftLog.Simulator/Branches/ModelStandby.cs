using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Schemas;
using RaftLog.Replication.Mirroring;
using RaftLog.Server.Mirroring;
using RaftLog.Server.Mirroring.Controlling;
using RaftLog.Simulation;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// A second cluster that mirrors the site through the real <see cref="Checkpoints"/>, topic decisions and partitions.
/// The site's clients work between any two reads of a checkpoint.
/// </summary>
internal sealed class ModelStandby : ICheckpointSource, ICheckpointTarget
{
    private static readonly MirrorImage Mirror = new("primary", "model");

    private readonly ModelSite _source;
    private readonly ModelProcessor[] _processors;
    private readonly DeterministicRandom _random;
    private readonly Action _work;
    private Checkpoints _checkpoints;
    private bool _hasPositions;
    private bool _hasSchemas;

    internal ModelStandby(ModelSite source, ModelProcessor[] processors, DeterministicRandom random, Action work)
    {
        (_source, _processors, _random, _work) = (source, processors, random, work);
        Site = source.NewSite();
        Site.CreateInternalTopics();
        Site.Decide(machine => MirrorDecisions.Start(machine.Image, Mirror));
        _checkpoints = new(Mirror.Source, this, this);
    }

    public MetadataImage Image => Site.Cluster.Image;

    public long NowMs => Site.Loop.NowMs;

    public long? SchemasCopiedAtMs { get; private set; }

    internal long? CheckpointAtMs => _checkpoints.CompleteAtMs;

    internal ModelSite Site { get; }

    /// <summary>True once positions and schemas are here, without which a promotion promises nothing.</summary>
    internal bool HasCheckpoint => _hasPositions && _hasSchemas;

    private List<string> SourceTopics => [.. _source.Cluster.Image.TopicsByName.Keys.Where(Mirror.Selects)];

    private IEnumerable<ModelLog> Copies => SourceTopics.SelectMany(Site.Logs);

    public Task<Dictionary<TopicPartition, long>> ReadStartsAsync(List<TopicImage> topics, CancellationToken ct) =>
        Read(() =>
            topics
                .SelectMany(topic => _source.Logs(topic.Name))
                .ToDictionary(static log => log.Partition.Name, static log => log.Start)
        );

    public Task<GroupSurvey> ReadPositionsAsync(List<TopicImage> topics, CancellationToken ct) =>
        Read(() =>
        {
            var partitions = topics
                .Where(static topic => topic.Name == ModelSite.Input)
                .SelectMany(topic => _source.Logs(topic.Name))
                .Select(static log => log.Partition.Name)
                .ToList();
            var groups = _processors.Select(each => new SourceGroup(
                each.Name,
                IsEmpty: false,
                each.ReadPositions(partitions)
            )
            {
                IsShareGroup = each is ModelQueue,
            });
            return new GroupSurvey([], [.. groups], [], []);
        });

    public Task<SourceEnds> ReadEndsAsync(CancellationToken ct) =>
        Read(() =>
            new SourceEnds(
                SourceTopics
                    .SelectMany(_source.Logs)
                    .ToDictionary(static log => log.Partition.Name, static log => log.End),
                []
            )
        );

    public Task<MirrorReports> GatherAsync(CancellationToken ct)
    {
        var partitions =
            from log in Copies
            let name = log.Partition.Name
            select new MirrorPartition(
                name.Topic,
                name.Partition,
                MirrorCondition.Copying,
                log.End,
                LastStableOffset: log.StableEnd
            );
        return Task.FromResult(new MirrorReports([new([.. partitions], null)], []));
    }

    public Task<List<MirrorProblem>> WritePositionsAsync(
        GroupSurvey survey,
        MirrorReports reports,
        CancellationToken ct
    )
    {
        Site.CatchUp();
        foreach (var group in survey.Groups)
        {
            List<MirroredOffset> offsets =
            [
                .. group.Offsets.Select(each => new MirroredOffset(
                    each.Key.Topic,
                    Image.TopicsByName[each.Key.Topic].Id,
                    each.Key.Partition,
                    each.Value.Offset,
                    each.Value.Metadata
                )),
            ];
            if (group.IsShareGroup)
                _processors.OfType<ModelQueue>().Single().CopyStarts(Site, offsets);
            else
                Site.Coordinator.Call<MirroredOffsetsResult>(
                    (machine, caller, now) => machine.DecideMirroredOffsets(caller.Handle, group.Id, offsets, now)
                );
        }

        _hasPositions |= survey.Groups.TrueForAll(static group => group.Offsets.Count > 0);
        return Task.FromResult<List<MirrorProblem>>([]);
    }

    /// <summary>The controller may be lost between the positions and the trims.</summary>
    public Task TrimAsync(List<MirroredOffset> starts, CancellationToken ct)
    {
        foreach (var start in starts.Where(_ => _random.Chance(0.8)))
        {
            var mirror = Site.Logs(start.Topic)[start.Partition].Partition.Mirror;
            Site.Cluster.Broker.Await(() => mirror.TrimAsync(new Offset(start.Offset)));
        }

        return Task.CompletedTask;
    }

    /// <summary>Creates some topics, copies some partitions, and runs a round of the controller.</summary>
    internal void Step()
    {
        var created = SourceTopics.FindAll(_ => _random.Chance(0.7));
        var configs = ModelSite
            .Configs.Select(static each => new SourceConfig(each.Key, each.Value ?? "", IsOverride: true))
            .ToList();
        var topics = created.ConvertAll(name => new SourceTopic(
            name,
            Guid.Empty,
            _source.Logs(name).Count,
            [.. configs]
        ));
        var metadata = Site.Cluster.Broker.Metadata;
        Site.Decide(machine =>
            new MirroredTopics(machine.Image, metadata.Configs, Mirror, machine.Limits, metadata.NewTopicId).Decide(
                topics
            )
        );
        foreach (var log in Copies.Where(_ => _random.Chance(0.85)).ToList())
            Copy(log);
        if (_random.Chance(0.1))
            (_checkpoints, SchemasCopiedAtMs) = (new(Mirror.Source, this, this), null);
        if (_random.Chance(0.7))
            CopySchemas();
        if (_random.Chance(0.7))
            _checkpoints.RunAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    /// <summary>Promotes by force. The operator then enables the uploads, and creates the missing topics.</summary>
    internal void Promote()
    {
        List<MirroredOffset> starts =
        [
            .. Copies.Select(static log => new MirroredOffset(
                log.Partition.Name.Topic,
                log.Partition.Id.TopicId,
                log.Partition.Id.Partition,
                log.Start,
                ""
            )),
        ];
        Site.Coordinator.Call<MirroredOffsetsResult>(
            (machine, caller, _) => machine.DecideRaiseMirroredOffsets(caller.Handle, starts)
        );
        Site.Decide(machine => MirrorDecisions.Promote(machine.Image, Mirror.Source, [], verified: null, NowMs));
        foreach (var name in SourceTopics)
        {
            if (!Image.TopicsByName.ContainsKey(name))
                Site.CreateTopic(name, _source.Logs(name).Count);
            Site.SetConfig(ConfigResource.Topic(name), TopicConfigs.RemoteStorageEnable, "true");
        }
    }

    private Task<T> Read<T>(Func<T> read)
    {
        _work();
        return Task.FromResult(read());
    }

    /// <summary>A pass may end after any version.</summary>
    private void CopySchemas()
    {
        var (source, before) = (ModelRegistry.ImageOf(_source), ModelRegistry.ImageOf(Site));
        ModelRegistry.Decide(Site, image => MirroredSchemas.ReserveIds(image, source.HighestId));
        _hasSchemas = true;
        foreach (var key in source.Subjects.Keys.SelectMany(each => source.VersionsOf(each, withDeleted: true)))
        {
            if (_random.Chance(0.05))
                return;
            ModelRegistry.Decide(Site, image =>
                MirroredSchemas.Copy(
                    image,
                    new(key.Subject, source.SchemaOf(key), image, source.IdOf(key), key.Version),
                    Mirror.Source,
                    isDeleted: source.Find(key) is { Deleted: true }
                )
            );
        }

        var after = ModelRegistry.ImageOf(Site);
        if (before.Schemas.Keys.FirstOrDefault(id => !after.UsesOf(id, withDeleted: true).Any()) is > 0 and var lost)
            throw new ViolationException("MeaningsStay", $"the standby no longer serves schema id {lost}");
        SchemasCopiedAtMs = NowMs;
    }

    private void Copy(ModelLog copy)
    {
        var (broker, mirror) = (Site.Cluster.Broker, copy.Partition.Mirror);
        var original = _source.Logs(copy.Partition.Name.Topic)[copy.Partition.Name.Partition];
        if (broker.Await(mirror.ReadPositionAsync) is not { } position)
            return;
        var (batches, end) = original.ReadBatches(Math.Max(position.End.Value, original.Start));

        // A full disk trims at once.
        var start = position.StartFor(new Offset(original.Start), awaitsCheckpoint: _random.Chance(0.7));
        var range = new MirroredRange(position, end, batches.ConvertAll(batch => broker.Payloads.Copy(batch)))
        {
            SourceStart = start,
        };
        Invariant.Check(broker.Await(() => mirror.AppendAsync(range)) is not null);
    }
}

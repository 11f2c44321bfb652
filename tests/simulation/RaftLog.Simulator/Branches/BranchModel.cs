using RaftLog.Simulation;
using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// Draws the work of producers, groups and a schema registry, between restores, rollbacks and unclean elections (ADR
/// 0044). Every record has a token, and the checker's knowledge of the tokens outlives the clusters.
/// </summary>
internal sealed partial class BranchModel
{
    private const int Steps = 100;
    private const int IncidentsMin = 2;
    private const int DrainStepsMax = 100;

    private readonly DeterministicRandom _random;
    private readonly ModelSite _site;
    private readonly ModelProcessor[] _processors;

    // The groups whose offsets only a branch may move back.
    private readonly ModelConsumer[] _consumers;
    private readonly ModelRegistry _registry;
    private readonly bool _trims;
    private readonly bool _mirrors;

    // The committed offsets when they were last checked, unless an incident has happened since.
    private readonly Dictionary<(string Group, int Partition), long> _offsets = [];
    private int _incidents;

    private BranchModel(ulong seed, EventLoop loop)
    {
        _random = new DeterministicRandom(seed);
        _site = new ModelSite(loop, _random.Fork());
        PlainProcessor[] groups = [new(_site, "plain"), new TransactionalProcessor(_site, "exactly-once")];
        _consumers = Array.ConvertAll(groups, static each => each.Consumer);
        _processors =
        [
            .. groups,
            new ModelQueue(_site, "dlq.queue", rejects: _random.Chance(0.5)),
            new ModelRedrive(_site, "mailers.redrive"),
        ];
        (_registry, _trims, _mirrors) = (new ModelRegistry(_site), _random.Chance(0.5), _random.Chance(0.4));
    }

    internal static Outcome Run(ulong seed, TextWriter? trace = null)
    {
        var loop = new EventLoop(trace);
        string? violation = null;
        try
        {
            new BranchModel(seed, loop).RunSteps();
        }
        catch (Exception e)
        {
            violation = e is ViolationException ? e.Message : $"NothingThrows: {e}";
        }

        return new Outcome(violation, loop.TraceHash, loop.Statistics);
    }

    private void RunSteps()
    {
        (int Weight, Action Step)[] kinds =
        [
            (14, Produce),
            (50, () => Process(Pick(_processors))),
            (8, () => _site.Loop.Pass(TimeSpan.FromSeconds(_random.Next(50)), slack: TimeSpan.Zero)),
            (Sometimes(5), ChangeSchemas),
            (Sometimes(2), () => Pick(_processors).Stop()),
            (Sometimes(2), _site.BackUp),
            (Sometimes(4), _site.FailOver),
            (Sometimes(3), () => _site.CatchUp(confirms: _random.Chance(0.7))),
            (Sometimes(2), CheckOffsets),
            (Sometimes(2), CheckRecords),
            (Sometimes(1), Crash),
            (Sometimes(1), TakeOfflineBackup),
            (_trims ? 3 : 0, Trim),
            (6, CopyReplica),
            (6, Incident),
            (_mirrors ? 25 : 0, Mirror),
        ];
        Action[] steps = [.. kinds.SelectMany(static each => Enumerable.Repeat(each.Step, each.Weight))];
        CreateTopics();
        for (var i = 0; i < Steps || _incidents < IncidentsMin; i++)
            Pick(steps)();
        Produce();
        CheckRecords();

        int Sometimes(int weight) => _random.Chance(0.75) ? weight : 0;
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Step(string kind, string detail = "")
    {
        _site.Loop.Statistics.Sometimes(kind);
        _site.Note($"== {kind} {detail}");
    }

    private void ChangeSchemas()
    {
        var subject = $"subject{_random.Next(3)}";
        if (_random.Chance(0.2))
            _registry.DeleteSubject(subject);
        _registry.Register(subject);
    }

    private void CreateTopics()
    {
        _site.CreateInternalTopics();
        foreach (var processor in _processors)
            _site.CreateTopic(processor.Name, partitions: 1);
        CreateInput();
    }

    /// <summary>A group's first commit must be in the backup, or the group has no position to keep.</summary>
    private void CreateInput()
    {
        Step("create input");
        Array.ForEach(_processors, static each => each.Finish());
        _site.CreateTopic(ModelSite.Input, partitions: Pick([1, 2]));
        _site.ForgetOldMetadata();
        Array.ForEach(_processors, static each => each.StartAtZero());
        _copies.Clear();
        Produce();
        _site.BackUp();
    }

    private void Produce()
    {
        foreach (var log in _site.Logs(ModelSite.Input))
            log.Append(ModelSite.RecordsOf(Enumerable.Range(0, 1 + _random.Next(6)).Select(_ => _site.NewToken())));
    }

    private void Process(ModelProcessor processor)
    {
        if (_site.HasInput)
            processor.Step(recordsMax: 1 + _random.Next(12), commits: _random.Chance(0.8));
    }

    private void Crash()
    {
        Step("crash");
        _site.Cluster.Stop();
        _site.Resume();
    }

    /// <summary>Deletes the records that all groups have committed, as Kafka Streams does.</summary>
    private void Trim()
    {
        Settle();
        _site.ForgetOldMetadata();
        foreach (var (partition, log) in _site.Logs(ModelSite.Input).Index())
        {
            var before = new Offset(_processors.Min(each => each.PositionIn(partition)));
            Step("trim", $"{partition} before {before}");

            // A restore reports the trimmed input whose output it lacks.
            var trimmed = log.ReadCommitted(log.Start).FindAll(each => each.Offset < before.Value);
            foreach (var processor in _processors)
                processor.Excused.UnionWith(trimmed.Select(static each => each.Token));
            if (trimmed.Count > 0)
                _site.Cluster.Broker.Await(() => log.Partition.TrimAsync(before));
        }
    }

    /// <summary>Lets the coordinator learn everything, and move every offset.</summary>
    private void Settle()
    {
        Array.ForEach(_processors, static each => each.Finish());
        _site.CatchUp();
    }

    private void CheckOffsets()
    {
        Settle();
        _site.ForgetOldMetadata();
        foreach (var consumer in _consumers)
        {
            foreach (var (partition, _) in _site.Logs(ModelSite.Input).Index())
            {
                var (key, offset) = ((consumer.Group, partition), consumer.FetchOffset(partition)?.Offset ?? -1);
                if (_offsets.TryGetValue(key, out var lowest) && offset < lowest)
                    throw new ViolationException("NoNeedlessRepeats", $"{key} has gone back from {lowest} to {offset}");
                _offsets[key] = offset;
            }
        }
    }

    /// <summary>Runs each group to the end. It must then have received and processed every readable record.</summary>
    private void CheckRecords()
    {
        Step("check");
        var tokens = _site.Logs(ModelSite.Input).SelectMany(static log => log.ReadCommitted(log.Start)).ToList();
        foreach (var processor in _site.HasInput ? _processors : [])
        {
            var steps = 0;
            do
            {
                Settle();
                if (++steps > DrainStepsMax)
                    throw new ViolationException("OperationsEnd", $"{processor.Name} does not reach the end");
            } while (!processor.Step(int.MaxValue, commits: true));

            processor.Finish();
            if (tokens.Find(each => !processor.Received.Contains(each.Token)) is { } skipped)
                throw new ViolationException(
                    "NoRecordIsSkipped",
                    $"{processor.Name} has skipped offset {skipped.Offset}"
                );
            var finished = processor.ReadFinished();
            if (
                tokens.Find(each => !finished.Contains(each.Token) && !processor.Excused.Contains(each.Token)) is
                { } lost
            )
                throw new ViolationException(
                    "FinishedInputHasOutput",
                    $"{processor.Name} has no output of offset {lost.Offset}"
                );
        }
    }
}

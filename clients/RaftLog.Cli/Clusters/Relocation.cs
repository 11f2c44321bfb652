using System.Diagnostics;

namespace RaftLog.Cli.Clusters;

/// <summary>Shows a plan of moves, and carries it out. Moves belong to the cluster: they go on when this program ends.</summary>
internal sealed class Relocation
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long brokers may take to hear that a move has ended.</summary>
    private static readonly TimeSpan HearsayMax = TimeSpan.FromSeconds(30);

    private readonly ClusterSurvey _survey;

    /// <exception cref="CliException">A partition cannot move.</exception>
    internal Relocation(ClusterSurvey survey, IEnumerable<Move> moves)
    {
        (_survey, Moves) = (survey, [.. moves]);
        Planned = Moves.ToDictionary(static move => move.Partition, static move => move.To);
        var leaderless = survey.Partitions.Where(static p => p.State.Leader < 0).Select(static p => p.Name).ToHashSet();
        if (Moves.FirstOrDefault(move => move.Copies > 0 && leaderless.Contains(move.Partition)) is { } stuck)
            throw new CliException(ExitCode.Conflict, "Nothing was changed.", $"Partition {stuck.Partition} has no leader to copy it from.", "raftlog cluster health");
    }

    internal IReadOnlyList<Move> Moves { get; }

    /// <summary>Where each partition of <see cref="Moves"/> is to be.</summary>
    internal IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> Planned { get; }

    /// <summary><c>6 partitions, copying 1.5 GiB</c></summary>
    internal string Summary => $"{Wording.Count(Moves.Count, "partition")}, copying {(Moves.Any(static move => move.Copies > 0) ? Wording.Bytes(Moves.Sum(BytesOf) ?? 0) : "nothing")}";

    internal Cell Table => Cell.Table(Moves.Select(move => new Row
    {
        { "topic", move.Partition.Topic },
        { "partition", move.Partition.Partition },
        { "from", Cell.List(move.From) },
        { "to", Cell.List(move.To) },
        { "copyBytes", Cell.Bytes(BytesOf(move)) },
    }));

    /// <summary>Brokers that have no replica, and are to get some.</summary>
    internal IEnumerable<int> EmptyTargets => Moves.SelectMany(static move => move.To).Except(_survey.Partitions.SelectMany(static p => p.State.Replicas)).Order();

    /// <summary>Starts the moves, and waits for them.</summary>
    /// <param name="run">For whom.</param>
    /// <param name="admin">Where.</param>
    /// <param name="earlier">Partitions that were moving before, and are waited for too.</param>
    /// <exception cref="CliException">Somebody has cancelled or changed a move.</exception>
    internal async Task RunAsync(Invocation run, AdminClient admin, IEnumerable<TopicPartition> earlier)
    {
        await admin.ReassignPartitionsAsync(Planned, run.Token);
        var awaited = Planned.Keys.Concat(earlier).ToHashSet();
        if (awaited.Count > 0) run.Terminal.Note(run.Advise("The moves go on if you stop this command. To see them: raftlog cluster moves list"));
        while ((await admin.ListReassignmentsAsync(run.Token)).Keys.Count(awaited.Contains) is > 0 and var left)
        {
            run.Terminal.Progress(() => $"{awaited.Count - left} of {Wording.Count(awaited.Count, "partition")} moved");
            await Task.Delay(LookInterval, run.Token);
        }

        var ended = Stopwatch.GetTimestamp();
        while (FindStray(awaited, await admin.DescribeTopicsAsync(run.Token).ToListAsync(run.Token)) is { } stray)
        {
            if (Stopwatch.GetElapsedTime(ended) > HearsayMax)
                throw new CliException(ExitCode.Conflict, $"Partition {stray} is not where it was to go.", "Somebody has cancelled or changed its move.", "Run the command again.");
            await Task.Delay(LookInterval, run.Token);
        }
    }

    /// <summary>A partition that is not where this plan, or the move that was under way before it, was to take it; null when there is none.</summary>
    /// <param name="awaited">The partitions that count.</param>
    /// <param name="topics">Where they are now.</param>
    internal TopicPartition? FindStray(IReadOnlySet<TopicPartition> awaited, IReadOnlyList<TopicDescription> topics)
    {
        var homes = _survey.Partitions.ToDictionary(static p => p.Name, p => _survey.HomeOf(p.Name, p.State));
        foreach (var (name, state) in (_survey with { Topics = topics }).Partitions.Where(p => awaited.Contains(p.Name)))
        {
            // The order that an earlier move has asked for is not told.
            var isThere = Planned.TryGetValue(name, out var replicas) ? replicas.SequenceEqual(state.Replicas) : homes[name].Order().SequenceEqual(state.Replicas.Order());
            if (!isThere) return name;
        }

        return null;
    }

    private long? BytesOf(Move move) => move.Copies * _survey.BytesOf(move.Partition);
}

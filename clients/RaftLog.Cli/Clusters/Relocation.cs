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
        var leaderless = survey.Partitions.Where(static p => p.State.Leader < 0).Select(static p => p.Name).ToHashSet();
        if (Moves.FirstOrDefault(move => move.Copies > 0 && leaderless.Contains(move.Partition)) is { } stuck)
            throw new CliException(ExitCode.Conflict, "Nothing was changed.", $"Partition {stuck.Partition} has no leader to copy it from.", "raftlog cluster health");
    }

    internal IReadOnlyList<Move> Moves { get; }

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

    /// <summary>Starts the moves, and waits for them.</summary>
    /// <param name="run">For whom.</param>
    /// <param name="admin">Where.</param>
    /// <param name="earlier">Partitions that were moving before, and are waited for too.</param>
    /// <exception cref="CliException">Somebody has cancelled or changed a move.</exception>
    internal async Task RunAsync(Invocation run, AdminClient admin, IEnumerable<TopicPartition> earlier)
    {
        var planned = Moves.ToDictionary(static move => move.Partition, static move => move.To);
        await admin.ReassignPartitionsAsync(planned, run.Token);
        var awaited = planned.Keys.Concat(earlier).ToHashSet();
        if (awaited.Count > 0) run.Terminal.Note(run.Advise("The moves go on if you stop this command. To see them: raftlog cluster moves list"));
        while ((await admin.ListReassignmentsAsync(run.Token)).Keys.Count(awaited.Contains) is > 0 and var left)
        {
            run.Terminal.Progress(() => $"{awaited.Count - left} of {Wording.Count(awaited.Count, "partition")} moved");
            await Task.Delay(LookInterval, run.Token);
        }

        var ended = Stopwatch.GetTimestamp();
        while (await FindStrayAsync(admin, planned, run.Token) is { } stray)
        {
            if (Stopwatch.GetElapsedTime(ended) > HearsayMax)
                throw new CliException(ExitCode.Conflict, $"Partition {stray} is not where it was to go.", "Somebody has cancelled or changed its move.", "Run the command again.");
            await Task.Delay(LookInterval, run.Token);
        }
    }

    private static async Task<TopicPartition?> FindStrayAsync(AdminClient admin, Dictionary<TopicPartition, IReadOnlyList<int>> planned, CancellationToken ct)
    {
        await foreach (var topic in admin.DescribeTopicsAsync(ct))
        {
            foreach (var (index, state) in topic.Partitions.Index())
            {
                var name = new TopicPartition(topic.Name, index);
                if (planned.TryGetValue(name, out var replicas) && !replicas.SequenceEqual(state.Replicas)) return name;
            }
        }

        return null;
    }

    private long? BytesOf(Move move) => move.Copies * _survey.BytesOf(move.Partition);
}

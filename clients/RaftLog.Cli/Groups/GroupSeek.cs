using RaftLog.Cli.Topics;
using Phrases = RaftLog.Server.AdminApi.Explaining.Phrases;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group seek</c></summary>
internal sealed class GroupSeek : Verb
{
    private readonly Argument<string> _group = Values.Name("group", "The group. It is created if it does not exist.");
    private readonly Option<PositionSpec?> _to = PositionSpec.Option("--to", $"The new position: {PositionSpec.Help}");
    private readonly Option<int?> _by = Values.Number("--by", "Shift the committed offsets by N instead. A negative value rewinds.", -int.MaxValue);
    private readonly Option<string[]> _topics = Values.Many("--topic", "TOPIC", "Reset only this topic. Can be repeated. Default: all topics with committed offsets.", Values.NotEmpty, "-t");
    private readonly Option<int[]> _partitions = Partitions.Option("Reset only this partition.");

    public GroupSeek()
        : base(
            "seek",
            "Reset a group's offsets.\nThe group's consumers must be stopped. A preview shows how many records will be skipped or reprocessed.",
            "raftlog group seek billing --to start",
            "raftlog group seek billing --to -2h --dry-run",
            "raftlog group seek billing --by 1 -t orders -p 2")
    {
        Add(_group, NameKind.Group);
        Add(_to);
        Add(_by);
        Add(_topics, NameKind.Topic);
        Add(_partitions);
    }

    internal override async Task RunAsync(Invocation run)
    {
        if (run.Has(_to) == run.Has(_by)) throw run.WrongUse("Specify either --to or --by.");
        var (group, admin) = (run.Get(_group), (await run.ConnectAsync()).Admin);
        await CheckIsIdleAsync(run, admin, group);
        var committed = await admin.ListGroupOffsetsAsync(group, run.Token);
        var moves = new List<PlannedOffsetReset>();
        var topics = run.Has(_topics) ? run.Get(_topics) : committed.Keys.Select(static partition => partition.Topic);
        foreach (var topic in topics.Distinct().Order(StringComparer.Ordinal)) moves.AddRange(await PlanAsync(run, admin, topic, committed));
        if (moves.Count == 0) throw new CliException(ExitCode.NotFound, $"Cannot reset the offsets of group {group}.", "The group has no committed offsets for the selected partitions.", "Set initial offsets with --topic and --to.");

        var (skipped, repeated) = (moves.Sum(static move => move.Skipped), moves.Sum(static move => move.Repeated));
        var what = $"group {group} in {DisplayFormat.Count(moves.Count, "partition")}";
        var row = new Row { { "group", group }, { "skipped", skipped }, { "repeated", repeated }, { "partitions", Cell.Table(moves.Select(static move => move.ToRow())) } };
        await run.ConfirmAndApplyAsync("GroupSeek", new Change(
            $"reset the offsets of {what}, skipping {DisplayFormat.Count(skipped, "record")} and reprocessing {repeated:N0}",
            $"Reset the offsets of {what}.",
            row,
            () => admin.AlterGroupOffsetsAsync(group, moves.ToDictionary(static move => move.Name, static move => move.To), run.Token)));
    }

    private async Task CheckIsIdleAsync(Invocation run, AdminClient admin, string group)
    {
        try
        {
            if ((await admin.DescribeGroupAsync(group, run.Token)).Members.Count is not (> 0 and var members)) return;
            if (run.IsDryRun) run.Terminal.Note($"Group {group} has {DisplayFormat.Count(members, "member")}, which would have to be stopped first.");
            else throw new CliException(ExitCode.Conflict, $"Cannot reset the offsets of group {group}.", $"The group has {DisplayFormat.Count(members, "active member")}.", $"Stop the group's consumers first. List them: raftlog group describe {Phrases.Word(group)}");
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound && run.Has(_topics))
        {
            run.Terminal.Note($"Group {group} does not exist yet.");
        }
    }

    private async Task<IEnumerable<PlannedOffsetReset>> PlanAsync(Invocation run, AdminClient admin, string topic, IReadOnlyDictionary<TopicPartition, long> committed)
    {
        var (to, by) = (run.Get(_to), run.Get(_by));
        var targets = await (to ?? PositionSpec.End).FindAsync(admin, topic, run.Get(_partitions), run.Token);
        var moves = targets.Select(target => new PlannedOffsetReset(new TopicPartition(topic, target.Key), null, target.Value))
            .Select(move => committed.TryGetValue(move.Name, out var from) ? move with { From = from } : move);
        if (by is null) return moves;
        var starts = await admin.ListOffsetsAsync(topic, Position.Earliest, run.Token);
        return moves.Where(static move => move.From is not null)
            .Select(move => move with { To = Math.Min(move.To, Math.Max(starts[move.Name.Partition], move.From.GetValueOrDefault() + by.Value)) });
    }

    /// <param name="Name">The partition.</param>
    /// <param name="From">The committed offset, or null if there is none.</param>
    /// <param name="To">The offset to commit.</param>
    private sealed record PlannedOffsetReset(TopicPartition Name, long? From, long To)
    {
        internal long Skipped => Math.Max(0, To - (From ?? To));

        internal long Repeated => Math.Max(0, (From ?? To) - To);

        internal Row ToRow() => new() { { "topic", Name.Topic }, { "partition", Name.Partition }, { "from", From }, { "to", To }, { "skipped", Skipped }, { "repeated", Repeated } };
    }
}

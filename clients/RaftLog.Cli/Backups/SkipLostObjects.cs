using RaftLog.Admin.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog topic skip-lost</c></summary>
internal sealed class SkipLostObjects : Verb
{
    private const string Kind = "TopicSkipLost";

    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");
    private readonly Option<bool> _quick = BackupApi.QuickOption();

    public SkipLostObjects()
        : base(
            "skip-lost",
            $"Give up the records of missing and corrupt objects, so that consumers pass over their offsets.\n{BackupApi.RaftLogOnly}",
            "raftlog topic skip-lost orders"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_quick);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (api, topic) = (await BackupApi.OpenAsync(run), run.Get(_topic));
        var found = await api.BackUpAsync(new BackupRequest(VerifyChecksums: !run.Get(_quick), Topics: [topic]));
        var lost = found.Incomplete.SelectMany(static each => each.Lost ?? []).ToList();
        var offsets = DisplayFormat.Count(lost.Sum(static each => each.Last.Value - each.First.Value + 1), "offset");
        var rows = lost.Select(static each => new Row
        {
            { "partition", each.Partition },
            { "first", each.First.Value },
            { "last", each.Last.Value },
        });
        var row = new Row { { "name", topic }, { "lost", Cell.Table(rows) } };
        if (lost.Count == 0)
        {
            Require(found, topic);
            await run.ApplyAsync(
                Kind,
                new PlannedChange(
                    $"skip nothing in topic {topic}",
                    $"Topic {topic} has no lost object.",
                    row,
                    static () => Task.CompletedTask
                )
            );
            return;
        }

        var change = new PlannedChange(
            $"permanently skip {offsets} of topic {topic}",
            $"Skipped {offsets} of topic {topic}.",
            row,
            async () => Require(await api.SkipLostAsync(topic, lost), topic)
        );
        await run.ConfirmAndApplyAtAsync(api.Url.ToString(), Kind, change);
    }

    private static void Require(BackupReceipt receipt, string topic)
    {
        if (receipt.Incomplete is [var first, ..])
            throw new CliException(
                ExitCode.Failed,
                $"Topic {topic} could not be checked completely.",
                $"{first.Topic}-{first.Partition}: {first.Problem}",
                "Repeat this command when the cause is gone."
            );
    }
}

using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog topic restore</c></summary>
internal sealed class RestoreTopic : RestoreVerb
{
    private const string Kind = "TopicRestore";

    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic's name in the backup.");
    private readonly Option<string?> _as = Values.Text("--as", "NAME", "The new name. The default is the same name.");
    private readonly Option<string?> _from = Values.Text("--from", "ID", "The backup. The default is this cluster's.");
    private readonly Option<string?> _id = Values.Text("--id", "TOPIC_ID", "The topic, if several had the name.");
    private readonly Option<long?> _before = Values.Of<long?>(
        "--before",
        "TIME",
        "Restore the last state before this time: -30m, or a timestamp such as 2026-01-31T10:00Z.",
        static text => ParseTime(text)
    );
    private readonly Option<KeyValuePair<string, string>[]> _configs = Values.Repeatable(
        "--config",
        "NAME=VALUE",
        "A config that replaces the one in the backup.",
        TopicConfigs.Parse,
        "-c"
    );
    private readonly Option<bool> _replace = new("--replace")
    {
        Description =
            "Delete the existing topic of the new name, and keep its groups' offsets. Stop its producers first.",
    };

    public RestoreTopic()
        : base(
            "restore",
            "Bring one topic back from a backup, also after it was deleted, trimmed or lost.",
            "raftlog topic restore orders --as payments"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_as);
        Add(_before);
        Add(_replace);
        Add(_from);
        Add(_id);
        Add(_configs);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var (id, topic) = (ChooseBackup(api), run.Get(_topic));
        var (name, replaces, accepted) = (run.Get(_as) ?? topic, run.Get(_replace), AcceptedOf(run));
        var configs = run.Get(_configs).Reverse().DistinctBy(static each => each.Key).ToDictionary();
        TopicRestoreRequest request = new(topic, name, run.Get(_id), run.Get(_before), replaces, configs, accepted);
        var row = new Row
        {
            { "id", id },
            { "topic", topic },
            { "name", name },
        };

        // The groups' rewinds are watched through the bootstrap servers.
        if (replaces)
            await GuessedEndpoint.RequireSameClusterAsync(run, api.Url);

        if (replaces || name == topic)
            run.Terminal.WriteLines(Clusters.BranchWarning.StopConsumers);

        // A replacement is previewed, because it deletes a topic.
        var planned =
            run.IsDryRun || replaces ? await SendAsync(request with { DryRun = true }, describes: true) : null;
        if (replaces && planned is { KeepsOffsets: false })
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was restored.",
                "The cluster is below format level 9, where a replacement deletes the groups' offsets.",
                "Upgrade the cluster, or use the raftlog command of its release."
            );
        if (planned is not null && !run.IsDryRun)
            RequireAccepted(planned, replaces);
        var change = new PlannedChange(
            $"restore topic {topic} of backup {id} as {name}{(replaces ? $", and delete the existing topic {name}" : "")}",
            $"Restored topic {name} from backup {id}.",
            row,
            RestoreAsync
        );
        await (replaces ? run.ConfirmAndApplyAtAsync(api.Url.ToString(), Kind, change) : run.ApplyAsync(Kind, change));
        if (planned is not null && run.IsDryRun)
            RequireAccepted(planned, replaces);

        async Task RestoreAsync()
        {
            var rewinds = replaces ? await GroupRewinds.WatchAsync(run, partition => partition.Topic == name) : null;
            var receipt = await WarnIfUnconfirmedAsync(run, name, SendAsync(request, planned is null));
            DescribeOffsets(run, name, name == topic || replaces, rewinds);
            await api.WaitForRestoreAsync(name);
            if (rewinds is not null)
                await rewinds.ReportAsync(row, "restore");
            await new RestoredGroups(api, name).ConnectAsync(receipt.ShareGroups ?? []);
            await CheckAsync(api, name, [.. accepted, .. AcceptedAs(name, receipt, accepted)]);
        }

        async Task<RestoreReceipt> SendAsync(TopicRestoreRequest body, bool describes)
        {
            var receipt = await PostAsync(api, id, body);
            if (describes && receipt.Contents is { } contents)
                Describe(run, receipt, contents, row);
            return receipt;
        }
    }

    private string ChooseBackup(BackupApi api) =>
        api.Run.Get(_from) is { } given ? api.Choose(given, static _ => false) : api.ChooseOwnAt(api.Run.Get(_before));

    /// <summary>The offsets of a deleted topic are hidden, so its rewinds cannot be watched.</summary>
    private static void DescribeOffsets(Invocation run, string topic, bool areKept, GroupRewinds? watched)
    {
        if (!areKept)
            run.Terminal.WriteInfo($"Consumer groups have no offsets in {topic}. Set them with 'raftlog group seek'.");
        else if (watched is null)
            GroupRewinds.WarnOfUnlisted(run, "restore");
    }

    private static Task<RestoreReceipt> PostAsync(BackupApi api, string id, TopicRestoreRequest request) =>
        api.PostAsync(
            $"backups/{id}/restore-topic",
            request,
            ApiJson.Default.TopicRestoreRequest,
            ApiJson.Default.RestoreReceipt
        );

    /// <summary>The controller continues a restore even if the command is interrupted, or loses its broker.</summary>
    private static async Task<RestoreReceipt> WarnIfUnconfirmedAsync(
        Invocation run,
        string name,
        Task<RestoreReceipt> restore
    )
    {
        try
        {
            return await restore;
        }
        catch (Exception e) when (run.IsInterrupted || e is CliException { ExitCode: ExitCode.CannotConnect })
        {
            run.Terminal.WriteLines($"Warning: the restore of {name} may still take effect.");
            throw;
        }
    }

    /// <summary>Returns the new names of the partitions that were accepted by their names in the backup.</summary>
    private static IEnumerable<string> AcceptedAs(string name, RestoreReceipt receipt, string[] accepted) =>
        from each in receipt.Contents?.Partitions ?? []
        where new Acceptance(accepted).Covers(each.Topic, each.Partition)
        select $"{name}/{each.Partition}";

    private static long ParseTime(string text) =>
        text is ['-', .. var span]
        && span is [.., var unit]
        && char.IsAsciiLetter(unit)
        && Units.TryParseMilliseconds(span, out var ageMs)
            ? Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - ageMs)
        : PositionSpec.TryParseTime(text, out var time) ? time.ToUnixTimeMilliseconds()
        : throw new FormatException("a relative time (-30m), or a timestamp with a time zone (2026-01-31T10:00Z)");
}

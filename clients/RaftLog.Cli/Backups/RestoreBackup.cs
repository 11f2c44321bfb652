using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster restore</c></summary>
internal sealed class RestoreBackup : Verb
{
    private const string Kind = "Restore";
    private const int PollsPerNote = 40;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Option<string?> _from = Values.Text(
        "--from",
        "ID",
        "The backup. Needed only if the object store has several."
    );
    private readonly Option<string[]> _exclude = Values.Repeatable(
        "--exclude",
        "TOPIC",
        "A topic to leave out.",
        Values.NotEmpty
    );
    private readonly Option<bool> _takeOver = new("--take-over")
    {
        Description = "Let this cluster delete the backup's objects when it no longer needs them. Can be added later.",
    };

    public RestoreBackup()
        : base(
            "restore",
            $"Fill an empty cluster from another cluster's backup, and wait until it is available.\n{BackupApi.RaftLogOnly}",
            "raftlog cluster restore --dry-run",
            "raftlog cluster restore"
        )
    {
        Add(_from);
        Add(_exclude);
        Add(_takeOver);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var isRestored = api.Backups.Any(static backup => backup.IsSource);
        var id = api.Choose(run.Get(_from), backup => isRestored ? backup.IsSource : !backup.IsOwn);
        var (row, takesOver) = (new Row { { "id", id } }, run.Get(_takeOver));
        var request = new RestoreRequest(run.Get(_exclude), takesOver, run.IsDryRun);
        if (run.IsDryRun)
            await SendAsync();

        await (
            takesOver
                ? run.ConfirmAndApplyAtAsync(
                    api.Url.ToString(),
                    Kind,
                    new Change(
                        $"restore backup {id}, and later delete its expired objects, its manifests and any excluded topics",
                        $"Restored backup {id}, and took it over.",
                        row,
                        RestoreAsync
                    )
                )
                : run.ApplyAsync(
                    Kind,
                    new Change(
                        $"restore backup {id}",
                        $"Restored backup {id}. This cluster reads old records from that backup, and deletes nothing there.",
                        row,
                        RestoreAsync
                    )
                )
        );

        async Task RestoreAsync()
        {
            await SendAsync();
            await WaitForLeadersAsync(run);
        }

        async Task<RestoreReceipt> SendAsync()
        {
            var receipt = await api.PostAsync(
                $"backups/{id}/restore",
                request,
                ApiJson.Default.RestoreRequest,
                ApiJson.Default.RestoreReceipt
            );
            Report(run, receipt, row);
            return receipt;
        }
    }

    private static void Report(Invocation run, RestoreReceipt receipt, Row row)
    {
        if (receipt.Contents is not { } contents)
        {
            run.Terminal.WriteInfo("This cluster was already restored from this backup. No topic is changed.");
            return;
        }

        var topics = contents.Partitions.DistinctBy(static each => each.Topic).ToList();
        row.Add("metadataTime", BackupApi.TimeOf(contents.Time));
        row.Add("topics", topics.Count);
        row.Add("users", contents.Users);
        row.Add("acls", contents.Acls);
        row.Add("partitions", BackupApi.TableOf(contents.Partitions));
        run.Terminal.WriteInfo(
            $"The backup has {DisplayFormat.Count(topics.Count, "topic")}, {DisplayFormat.Count(contents.Users, "user")} and {DisplayFormat.Count(contents.Acls, "ACL")}, as of {DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(contents.Time))}."
        );
        foreach (var problem in contents.Problems)
            run.Terminal.WriteLines($"Warning: {problem} An older copy of the metadata is used.");
        if (topics.Count(each => each.ReplicationFactor > receipt.Brokers) is > 0 and var lowered)
            run.Terminal.WriteLines(
                $"Warning: the replication factor of {DisplayFormat.Count(lowered, "topic")} is lowered to {receipt.Brokers}, the number of brokers."
            );
    }

    private static async Task WaitForLeadersAsync(Invocation run)
    {
        for (var polls = 1; ; polls++)
        {
            var counts = (await AdminApiCall.GetAsync(run, "overview", ApiJson.Default.Overview, TimeSpan.Zero)).Counts;
            if (counts.Leaderless == 0)
                return;
            if (polls % PollsPerNote == 0)
                run.Terminal.WriteInfo(
                    $"Waiting for {DisplayFormat.Count(counts.Leaderless, "partition")}. The restore continues if you interrupt this command."
                );
            await Task.Delay(PollInterval, run.Token);
        }
    }
}

using RaftLog.Admin.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster restore</c></summary>
internal sealed class RestoreBackup : RestoreVerb
{
    private const string Kind = "Restore";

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
        Description =
            "Fence the backup's cluster, and delete its objects when no cluster needs them. Can be added later.",
    };
    private readonly Option<bool> _keepPositions = new("--keep-positions")
    {
        Description = "Do not rewind groups whose transactional output or dead letters may be missing.",
    };

    public RestoreBackup()
        : base(
            "restore",
            "Fill an empty cluster from another cluster's backup, wait until it is available, and check it.",
            "raftlog cluster restore --dry-run",
            "raftlog cluster restore"
        )
    {
        Add(_from);
        Add(_exclude);
        Add(_takeOver);
        Add(_keepPositions);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var isRestored = api.Backups.Any(static backup => backup.IsSource);
        var id = api.Choose(run.Get(_from), backup => isRestored ? backup.IsSource : !backup.IsOwn);
        var (row, takesOver) = (new Row { { "id", id } }, run.Get(_takeOver));
        var request = new RestoreRequest(
            run.Get(_exclude),
            takesOver,
            run.IsDryRun,
            AcceptedOf(run),
            run.Get(_keepPositions)
        );
        var planned = run.IsDryRun ? await SendAsync() : null;
        await (
            takesOver
                ? run.ConfirmAndApplyAtAsync(
                    api.Url.ToString(),
                    Kind,
                    new PlannedChange(
                        $"restore backup {id}, and later delete all of it that no cluster reads, including excluded topics and records that this cluster has lost",
                        $"Restored backup {id}, and took it over.",
                        row,
                        RestoreAsync
                    )
                )
                : run.ApplyAsync(
                    Kind,
                    new PlannedChange(
                        $"restore backup {id}",
                        $"Restored backup {id}. This cluster reads old records from that backup, and deletes nothing there.",
                        row,
                        RestoreAsync
                    )
                )
        );
        if (planned is not null)
        {
            RequireAccepted(planned);
            await VerifyAsync(api, planned);
        }

        async Task RestoreAsync()
        {
            var receipt = await SendAsync();
            await api.WaitForRestoreAsync(topic: null);
            if (receipt.Contents is not null || !takesOver)
                await CheckAsync(api, topic: null, AcceptedOf(run));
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

    /// <summary>Fails a dry run as the check after the restore would fail.</summary>
    private async Task VerifyAsync(BackupApi api, RestoreReceipt planned)
    {
        if (IsQuick(api.Run) || planned.Contents is not { } contents)
            return;
        api.Run.Terminal.WriteInfo("Verifying every checksum; --quick skips this.");

        // A partition with a problem is reported already, and may be restored from an earlier manifest.
        var corrupt = await api.VerifyChecksumsAsync(
            contents.Id,
            contents.Partitions.Where(static each => each.Problems.Count == 0)
        );
        if (api.ExceptAccepted(corrupt, AcceptedOf(api.Run)) is [_, ..] unaccepted)
            throw BackupApi.FailureOf("The restore would fail its check.", unaccepted);
    }

    private static void Report(Invocation run, RestoreReceipt receipt, Row row)
    {
        if (receipt.Contents is not { } contents)
        {
            run.Terminal.WriteInfo("This cluster was already restored from this backup. No topic is changed.");
            return;
        }

        var topics = contents.Partitions.DistinctBy(static each => each.Topic).Count();
        row.Add("metadataTime", BackupApi.TimeOf(contents.Time));
        row.Add("topics", topics);
        row.Add("users", contents.Users);
        row.Add("acls", contents.Acls);
        run.Terminal.WriteInfo(
            $"The backup has {DisplayFormat.Count(topics, "topic")}, {DisplayFormat.Count(contents.Users, "user")} and {DisplayFormat.Count(contents.Acls, "ACL")}, as of {DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(contents.Time))}."
        );
        Describe(run, receipt, contents, row);
    }
}

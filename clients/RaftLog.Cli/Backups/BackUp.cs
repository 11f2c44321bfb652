using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster backup</c></summary>
internal sealed class BackUp()
    : Verb(
        "backup",
        $"Upload all committed records and the metadata to the object store now.\n{BackupApi.RaftLogOnly}",
        "raftlog cluster backup"
    )
{
    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var receipt = await api.PostAsync(
            "backups",
            new BackupRequest(run.IsDryRun),
            ApiJson.Default.BackupRequest,
            ApiJson.Default.BackupReceipt
        );
        if (receipt.SkippedTopics.Count > 0)
            run.Terminal.WriteLines(
                $"Warning: the configs of these topics disable uploads, so their new records are not backed up: {string.Join(", ", receipt.SkippedTopics)}"
            );

        var row = new Row
        {
            { "id", receipt.Id },
            { "partitions", receipt.Partitions },
            { "skippedTopics", Cell.List(receipt.SkippedTopics) },
        };
        var partitions = DisplayFormat.Count(receipt.Partitions, "partition");
        run.Output.Begin("Backup");
        if (receipt.Incomplete.Count == 0)
        {
            row.Add("status", run.IsDryRun ? "planned" : "done");
            run.Output.AddWithMessage(
                row,
                run.IsDryRun
                    ? $"Would back up the metadata and {partitions}."
                    : $"Backed up the metadata and {partitions} to {receipt.Id}."
            );
            return;
        }

        row.Add("status", "failed");
        row.Add(
            "incomplete",
            Cell.Table(
                receipt.Incomplete.Select(static each => new Row
                {
                    { "topic", each.Topic },
                    { "partition", each.Partition },
                    { "problem", each.Problem },
                })
            )
        );
        run.Output.AddWithMessage(
            row,
            $"Backup {receipt.Id} lacks records of {receipt.Incomplete.Count} of {partitions}."
        );
        throw new CliException(
            ExitCode.Failed,
            "The backup is incomplete.",
            receipt.Incomplete[0].Problem,
            "Uploads continue in the background. Repeat this command when the cause is gone."
        );
    }
}

using RaftLog.Admin.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster backup</c></summary>
internal sealed class BackUp : Verb
{
    private readonly Option<bool> _quick = BackupApi.QuickOption();
    private readonly Option<string[]> _accept = BackupApi.AcceptOption();

    public BackUp()
        : base(
            "backup",
            $"Upload all committed records and the metadata now, read the backup back, and repair it.\n{BackupApi.RaftLogOnly}",
            "raftlog cluster backup",
            "raftlog cluster backup --quick"
        )
    {
        Add(_quick);
        Add(_accept);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var receipt = await api.BackUpAsync(new BackupRequest(run.IsDryRun, VerifyChecksums: !run.Get(_quick)));
        if (receipt.SkippedTopics.Count > 0)
            run.Terminal.WriteLines(
                $"Warning: the configs of these topics disable uploads, so their new records are not backed up: {string.Join(", ", receipt.SkippedTopics)}"
            );

        var unaccepted = api.ExceptAccepted(receipt.Incomplete, run.Get(_accept));
        var row = new Row
        {
            { "id", receipt.Id },
            { "partitions", receipt.Partitions },
            { "skippedTopics", Cell.List(receipt.SkippedTopics) },
            {
                "status",
                unaccepted.Count > 0 ? "failed"
                : run.IsDryRun ? "planned"
                : "done"
            },
        };
        if (receipt.Incomplete.Count > 0)
            row.Add("incomplete", BackupApi.TableOf(receipt.Incomplete));
        var partitions = DisplayFormat.Count(receipt.Partitions, "partition");
        run.Output.Begin("Backup");
        run.Output.AddWithMessage(
            row,
            receipt.Incomplete.Count > 0
                    ? $"Backup {receipt.Id} lacks records of {receipt.Incomplete.Count} of {partitions}."
                : run.IsDryRun ? $"Would back up the metadata and {partitions}."
                : $"Backed up the metadata and {partitions} to {receipt.Id}."
        );
        if (unaccepted.Count > 0)
            throw BackupApi.FailureOf("The backup is incomplete.", unaccepted);
    }
}

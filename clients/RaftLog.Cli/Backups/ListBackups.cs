namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster backups</c></summary>
internal sealed class ListBackups()
    : Verb(
        "backups",
        $"List the backups in the object store, one per cluster that has used it.\n{BackupApi.RaftLogOnly}",
        "raftlog cluster backups"
    )
{
    internal override async Task RunAsync(Invocation run) =>
        run.Output.List(
            "BackupList",
            (await BackupApi.OpenAsync(run)).Backups.Select(static backup => new Row
            {
                { "id", backup.Id },
                { "lastWritten", BackupApi.TimeOf(backup.Time) },
                { "thisCluster", backup.IsOwn },
                { "restoredHere", backup.IsSource },
            }),
            "The object store has no backup yet."
        );
}

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster backups</c></summary>
internal sealed class ListBackups()
    : Verb(
        "backups",
        $"List the backups in the object store, and which of them others depend on.\n{BackupApi.RaftLogOnly}",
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
                { "topics", backup.Topics },
                { "neededBy", Cell.List(backup.NeededBy ?? []) },
                { "continuedIn", backup.ContinuedIn },
                { "takenOverBy", backup.TakenOverBy },
                { "problem", backup.Problem },
            }),
            "The object store has no backup yet."
        );
}

using RaftLog.Replication.Tiering;

namespace RaftLog.Replication.Tests.Tiering;

/// <summary>The histories that a test puts into a <see cref="TieredBroker"/>'s store.</summary>
internal sealed class TestFolder(string id) : IBackupFolder
{
    internal BackupHistory Own { get; set; } = new(id);

    internal List<BackupHistory> Others { get; } = [];

    internal List<string> Conflicts { get; } = [];

    internal bool IsDetaching { get; set; }

    public Task<BackupHistories> ConfirmAsync(string backupId, TimeSpan? ageMax = null) =>
        Task.FromResult(new BackupHistories(Own with { Id = backupId }, [.. Others], SilentBeforeMs: 1));

    public void EndLease() { }

    public Task ReportConflictAsync(string backupId)
    {
        Conflicts.Add(backupId);
        return Task.CompletedTask;
    }

    public bool Detaches(Guid topic) => IsDetaching;
}

using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Decides whether this broker may write to the cluster's folder, by comparing the store with its metadata (ADR 0035).
/// What it has read from the store counts for one <see cref="Lease"/>. Thread-safe.
/// </summary>
internal sealed class BackupFolder(
    HistoryRecords records,
    IClusterMetadata cluster,
    TimeSpan deleteDelay,
    TimeProvider time
) : IBackupFolder
{
    private const int MetadataPollsMax = 40;

    private static readonly TimeSpan LeaseMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MetadataPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private (string Id, long StartedAt, Task<Reading> Result)? _reading;

    /// <summary>
    /// Also the longest time between a controller's metadata uploads. It is well below the delete delay, so a leader
    /// learns of a restore before it can delete an object of the restored manifests.
    /// </summary>
    internal TimeSpan Lease { get; } = deleteDelay / 4 < LeaseMax ? deleteDelay / 4 : LeaseMax;

    /// <summary>True if the store has a revision that a history with the given state has not committed.</summary>
    internal static bool HasForeignRevision(BackupImage backup, IEnumerable<BackupRevision> stored) =>
        stored.Any(revision => revision.Number >= backup.Revision.Number && revision != backup.Revision);

    public async Task<BackupHistories> ConfirmAsync(string backupId, TimeSpan? ageMax = null)
    {
        // A later revision usually means only that this broker's metadata is a moment behind the controller's.
        var reading = await ReadAsync(backupId, ageMax ?? Lease);
        if (
            !await WaitForMetadataAsync(backup =>
                backup.Id != backupId || !HasForeignRevision(backup, reading.Revisions)
            )
        )
            throw new UploadBlockedException(
                $"Backup {backupId} has a later history than this broker's metadata, as after a rollback. Uploads wait until the controller has started a new folder."
            );
        var histories = HistoriesOf(reading.Others);
        if (histories.Own.Id != backupId)
            throw new UploadBlockedException($"The backup continues in folder {histories.Own.Id}.");
        return histories.FindTaker(backupId) is { } taker
            ? throw new UploadBlockedException(
                $"Backup {backupId} was taken over by {taker.Id}. Uploads wait until the controller has started a new folder."
            )
            : histories;
    }

    public async Task ReportConflictAsync(string backupId)
    {
        await records.WriteConflictAsync(backupId);
        EndLease();
    }

    public bool Detaches(Guid topic) =>
        cluster.Image.Backup is { } backup
        && (backup.IsDetaching || backup.TopicOrigins.Any(each => each.Topic == topic));

    /// <summary>Returns the histories in the store. This cluster's own comes from its current metadata.</summary>
    internal async Task<BackupHistories> ReadHistoriesAsync(string backupId) =>
        HistoriesOf((await ReadAsync(backupId, Lease)).Others);

    public void EndLease()
    {
        lock (_lock)
            _reading = null;
    }

    /// <summary>
    /// Waits briefly for this broker's metadata to satisfy a condition. Returns false if it does not.
    /// </summary>
    internal async Task<bool> WaitForMetadataAsync(Func<BackupImage, bool> condition)
    {
        for (var polls = 0; cluster.Image.Backup is not { } backup || !condition(backup); polls++)
        {
            if (polls == MetadataPollsMax)
                return false;
            await Task.Delay(MetadataPollInterval, time);
        }

        return true;
    }

    private BackupHistories HistoriesOf(IReadOnlyList<BackupHistory> others)
    {
        var (image, nowMs) = (cluster.Image, time.GetUtcNow().ToUnixTimeMilliseconds());
        var own = HistoryRecords.HistoryOf(image.Backup?.Id ?? "", image, nowMs);
        var silence = deleteDelay > LeaseMax * 3 ? deleteDelay : LeaseMax * 3;
        return new BackupHistories(
            own,
            [.. others.Where(each => each.Id != own.Id)],
            nowMs - (long)silence.TotalMilliseconds
        );
    }

    private Task<Reading> ReadAsync(string backupId, TimeSpan ageMax)
    {
        lock (_lock)
        {
            if (
                _reading is not var (id, startedAt, result)
                || id != backupId
                || result.IsFaulted
                || (result.IsCompleted && time.GetElapsedTime(startedAt) >= ageMax)
            )
                _reading = (backupId, time.GetTimestamp(), result = ReadStoreAsync());
            return result;
        }

        async Task<Reading> ReadStoreAsync()
        {
            await Task.Yield();
            return new Reading(await records.ListRevisionsAsync(backupId), await records.ReadAllAsync(backupId));
        }
    }

    private sealed record Reading(List<BackupRevision> Revisions, IReadOnlyList<BackupHistory> Others);
}

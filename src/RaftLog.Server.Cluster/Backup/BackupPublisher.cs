using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// On the controller, uploads the metadata. It first checks that the cluster still owns its folder, and starts a new
/// history if it does not (ADR 0035).
/// </summary>
internal sealed class BackupPublisher(
    RemoteStorage storage,
    IClusterMetadata cluster,
    IMetadataQuorum quorum,
    BackupFolder folder,
    MetadataBackups metadata,
    HistoryRecords records,
    ProgressCollector progress,
    TimeProvider time
)
{
    private static readonly TimeSpan SpacingMax = TimeSpan.FromSeconds(10);

    private readonly AsyncSlots _slot = new(1);
    private Published? _last;
    private long _collectedAt;

    /// <summary>True once this controller has uploaded the metadata, and so has checked the folder.</summary>
    internal bool HasPublished => _last?.Term == quorum.Status.Term;

    internal static string NewId(string clusterId, Guid random) => $"{clusterId}.{$"{random:N}"[..8]}";

    /// <summary>Uploads the committed metadata now, and reads it back.</summary>
    internal Task<PublishedBackup> PublishAsync(CancellationToken cancellationToken)
    {
        folder.EndLease();
        return WriteAsync(readsBack: true, cancellationToken);
    }

    /// <summary>
    /// Uploads the metadata if it has changed, if partitions have uploaded, or to show that the cluster is alive.
    /// </summary>
    internal async Task PublishIfDueAsync(CancellationToken stopping)
    {
        var (last, half) = (HasPublished ? _last : null, storage.Options.UploadInterval / 2);
        var age = last is null ? TimeSpan.MaxValue : time.GetElapsedTime(last.At);
        if (
            age >= folder.Lease
            || (!ReferenceEquals(last?.Copy.Image, cluster.Image) && (age >= SpacingMax || age >= half))
            || (
                last?.Copy.Progress is { } known
                && time.GetElapsedTime(_collectedAt) >= half
                && await HasUploadedAsync(known)
            )
        )
            await WriteAsync(readsBack: false, stopping);

        async Task<bool> HasUploadedAsync(BackupProgress known)
        {
            _collectedAt = time.GetTimestamp();
            return !(await progress.CollectAsync(known, stopping)).IsIdleSince(known);
        }
    }

    private async Task<PublishedBackup> WriteAsync(bool readsBack, CancellationToken cancellationToken)
    {
        using var slot = await _slot.TakeAsync();
        await ClaimFolderAsync(await BeginAsync(cancellationToken), cancellationToken);
        var uploaded = cluster.Image.Backup?.Id is { } id
            ? await progress.CollectAsync(await FindProgressAsync(id), cancellationToken)
            : null;

        var (status, image) = (quorum.Status, cluster.Image);
        if (!status.CanServe || image.Backup is not { } backup)
            throw new MetadataUnavailableException(ErrorCode.NotController);
        var copy = new BackedUpMetadata(
            image,
            metadata.NowMs,
            RestoreDecisions.DefaultsOf(cluster.Configs, image),
            uploaded
        );
        await metadata.WriteAsync(backup.Id, status.Term, status.CommitIndex, cluster.NewTopicId(), copy, readsBack);
        await records.WriteAsync(backup.Revision, HistoryRecords.HistoryOf(backup.Id, image, copy.TimeMs));
        _last = new Published(copy, status.Term, _collectedAt = time.GetTimestamp());
        return new PublishedBackup(backup.Id, copy.TimeMs, backup.Revision.Number);
    }

    private async Task<BackupImage> BeginAsync(CancellationToken cancellationToken)
    {
        var id = NewId(cluster.ClusterId, cluster.NewTopicId());
        if (cluster.Image.Backup is null)
            await cluster.DecideAsync(machine => BackupDecisions.Begin(machine.Image, id), cancellationToken);
        return cluster.Image.Backup ?? throw new MetadataUnavailableException(ErrorCode.NotController);
    }

    /// <summary>
    /// Commits the next revision, in a new folder if the current one is no longer the cluster's alone.
    /// </summary>
    private async Task ClaimFolderAsync(BackupImage seen, CancellationToken cancellationToken)
    {
        var revisions = await records.ListRevisionsAsync(seen.Id);
        var isForked = BackupFolder.HasForeignRevision(seen, revisions) || await HasLaterMetadataAsync(seen.Id);
        var taker = (await folder.ReadHistoriesAsync(seen.Id)).FindTaker(seen.Id);
        var token = cluster.NewTopicId();
        if (!isForked && taker is null)
        {
            // A revision is stored before the next is committed, so that no history can pass another unnoticed.
            if (seen.Revision.Number == 0 || revisions.Contains(seen.Revision))
                await DecideAsync(image => BackupDecisions.Revise(image, seen, token));
            return;
        }

        var reason = isForked
            ? $"Another history of this cluster has written to backup {seen.Id}, as after a rollback"
            : $"Backup {seen.Id} was taken over by {taker?.Id}";
        var (id, nowMs) = (NewId(cluster.ClusterId, cluster.NewTopicId()), metadata.NowMs);
        await DecideAsync(image => BackupDecisions.Renew(image, seen, id, token, nowMs, keepsOwnership: !isForked));
        BackupLog.HistoryRenewed(storage.Logger, id, reason);

        async Task DecideAsync(Func<MetadataImage, Decision<bool>> decide)
        {
            if (!await cluster.DecideAsync(machine => decide(machine.Image), cancellationToken))
                throw new MetadataUnavailableException(ErrorCode.NotController);
        }
    }

    /// <summary>
    /// Finds a history that wrote no revisions. A controller that a majority confirms has no successor.
    /// </summary>
    private async Task<bool> HasLaterMetadataAsync(string id)
    {
        var status = quorum.Status;
        if (!status.CanServe)
            throw new MetadataUnavailableException(ErrorCode.NotController);
        if (await metadata.FindLaterAsync(id, status.Term, status.CommitIndex) is null)
            return false;
        return (await quorum.DescribeMembersAsync()).Count > 0 && quorum.Status.Term == status.Term
            ? true
            : throw new MetadataUnavailableException(ErrorCode.NotController);
    }

    private async Task<BackupProgress?> FindProgressAsync(string id) =>
        (
            HasPublished && _last?.Copy is { } copy && copy.Image.Backup?.Id == id
                ? copy
                : await metadata.ReadAllAsync(id, []).FirstOrDefaultAsync()
        )?.Progress;

    private sealed record Published(BackedUpMetadata Copy, Term Term, long At);
}

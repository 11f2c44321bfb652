using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Uploads the partitions that this broker leads on request, and reports their state.</summary>
internal sealed class LeaderBackups(
    RemoteStorage storage,
    ReplicationHost host,
    BackupFolder folder,
    MetadataBackups metadata,
    RestoringReplicas restoring,
    TimeProvider time
)
{
    /// <summary>The time for which a call waits for its uploads. They continue afterwards.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Outlasts a transaction with the clients' default timeout of a minute, and its abort.</summary>
    private static readonly TimeSpan TransactionWait = TimeSpan.FromSeconds(75);

    /// <summary>The store's outage, or the failure of a replica's restore; null if there is none.</summary>
    internal string? Failure => storage.Client.Failure ?? restoring.Failures.FirstOrDefault()?.Problem;

    /// <summary>
    /// Uploads and checks the partitions. One that is not uploaded is listed only if it has a problem.
    /// </summary>
    /// <exception cref="BackupException">This broker does not have the controller's store or metadata.</exception>
    internal async Task<IReadOnlyList<PartitionUpload>> UploadAsync(PublishedBackup published, UploadOrder order)
    {
        if ((await metadata.FindTimeAsync(published.Id) ?? 0) < published.TimeMs)
            throw new BackupException(
                ErrorCode.InvalidConfig,
                "The leader's object store lacks the metadata that the controller has just uploaded. Check that all brokers have the same tiering.url and tiering.endpoint."
            );
        if (!await folder.WaitForMetadataAsync(backup => published.IsKnownTo(backup) && storage.BackupId == backup.Id))
            throw new BackupException(ErrorCode.NotController, "The leader's metadata is behind the controller's.");

        folder.EndLease();
        var wanted = order.Partitions?.Select(static each => each.Group).ToHashSet();
        var uploads = await Task.WhenAll(
            host.Partitions.Where(each => each.Status.IsLeader && wanted?.Contains(each.Id) != false)
                .Where(static each => each.Settings.Tiering.Uploads || each.Tiering.Progress is not null)
                .Select(each => UploadPartitionAsync(each, order))
        );
        return [.. uploads.OfType<PartitionUpload>()];
    }

    internal BrokerProgress ReadProgress() =>
        new(
            metadata.NowMs,
            storage.BackupId,
            [
                .. from partition in host.Partitions
                where partition.Status.CanServe
                let progress = partition.Tiering.Progress.GetValueOrDefault()
                select new LeaderProgress(
                    PartitionId.Of(partition.Id),
                    progress.Term.Value,
                    progress.End?.Value,
                    progress.Age is { } age ? (long)Math.Ceiling(age.TotalMilliseconds) : null,
                    progress.IsDetaching
                ),
            ],
            [.. restoring.Failures]
        );

    private async Task<PartitionUpload?> UploadPartitionAsync(Partition partition, UploadOrder order)
    {
        var (id, isUploaded) = (PartitionId.Of(partition.Id), partition.Settings.Tiering.Uploads);
        var check = new BackupCheck
        {
            Id = order.CheckId,
            VerifiesChecksums = order.VerifiesChecksums,
            TransactionWait = TransactionWait,
            Skipped =
            [
                .. from range in order.Skipped ?? []
                where range.Partition == id
                select (new Offset(range.Start), new Offset(range.End)),
            ],
        };

        // A deposed leader would report success without the records of its successor.
        if (await partition.ConfirmReadAsync() is null)
            return new PartitionUpload(id, "The leader cannot reach a majority of the replicas.");
        try
        {
            if (await partition.Tiering.BackUpAsync(check).WaitAsync(UploadTimeout, time) is not { } problem)
                return isUploaded ? new PartitionUpload(id, null) : null;
            var lost = partition.Tiering.LostOffsets.Select(each => new LostRange(
                id,
                each.Start.Value,
                each.End.Value
            ));
            return new PartitionUpload(id, problem, Lost: [.. lost]);
        }
        catch (TimeoutException)
        {
            var outage = storage.Client.Failure;
            return new PartitionUpload(id, outage ?? "The upload or its check is still running.", outage is null);
        }
    }
}

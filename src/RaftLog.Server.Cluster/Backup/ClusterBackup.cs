using System.Security.Cryptography;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Observability;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// The cluster-wide part of tiered storage. While this broker is the controller, it chooses the backup id, uploads the
/// metadata, and deletes the objects of deleted topics.
/// </summary>
internal sealed class ClusterBackup(
    RemoteStorage storage,
    ReplicationHost host,
    IClusterMetadata cluster,
    IMetadataQuorum quorum,
    TimeProvider time
)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan UploadSpacingMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A running controller uploads its metadata at least this often, which shows that its cluster is alive.
    /// </summary>
    private static readonly TimeSpan HeartbeatMax = TimeSpan.FromMinutes(5);

    private readonly DeletedTopicSweeper _deletedTopics = new(storage, cluster, quorum);
    private readonly AsyncSlots _upload = new(1);
    private MetadataImage? _uploaded;
    private long _uploadedAt;
    private long? _sweptAt;

    internal RemoteStorage Storage => storage;

    internal MetadataBackups Metadata { get; } = new(storage.Client, cluster.Configs, time);

    /// <summary>Lets the partitions upload once the metadata has a backup id.</summary>
    internal void ApplyMetadata(MetadataImage image)
    {
        if (image.Backup?.Id is not { } id || id == storage.BackupId)
            return;
        (storage.ListTakenOverAsync, storage.BackupId) = (ListTakenOverAsync, id);
        BackupLog.Enabled(storage.Logger, id);
    }

    /// <summary>Runs the controller's work until cancelled. A long deletion does not delay metadata uploads.</summary>
    internal Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(RepeatAsync(() => UploadIfDueAsync(stopping), stopping), RepeatAsync(SweepIfDueAsync, stopping));

    /// <summary>On the controller, returns the cluster's backup state, and creates it if there is none.</summary>
    /// <exception cref="BackupException">A broker runs a release without tiered storage.</exception>
    internal async Task<BackupImage> BeginAsync(CancellationToken cancellationToken)
    {
        var id = $"{cluster.ClusterId}.{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        if (cluster.Image.Backup is null)
            await cluster.DecideAsync(machine => BackupDecisions.Begin(machine.Image, id), cancellationToken);
        return cluster.Image.Backup
            ?? throw new BackupException(
                ErrorCode.UnsupportedVersion,
                $"Tiered storage needs format level {ClusterFeatures.TieringLevel}, but the cluster is at level {cluster.Image.FormatLevel}. Upgrade every broker."
            );
    }

    /// <summary>On the controller, uploads the committed metadata, and returns the backup id.</summary>
    internal async Task<string> UploadMetadataAsync(CancellationToken cancellationToken)
    {
        var id = (await BeginAsync(cancellationToken)).Id;
        using var slot = await _upload.TakeAsync();
        var (status, image) = (quorum.Status, cluster.Image);
        if (!status.CanServe)
            throw new MetadataUnavailableException(ErrorCode.NotController);
        await Metadata.WriteAsync(id, status.Term, status.CommitIndex, image);
        (_uploaded, _uploadedAt) = (image, time.GetTimestamp());
        return id;
    }

    /// <summary>
    /// Uploads the partitions that this broker leads. Returns each with its problem, or null for none.
    /// </summary>
    internal Task<(RaftGroupId Group, string? Problem)[]> BackUpPartitionsAsync(TimeSpan timeout) =>
        Task.WhenAll(
            host.Partitions.Where(static each => each.Status.IsLeader && each.Settings.Tiering.Uploads)
                .Select(async partition =>
                {
                    try
                    {
                        // A deposed leader would report success without the records of its successor.
                        return (
                            partition.Id,
                            await partition.ConfirmReadAsync().WaitAsync(timeout, time) is null
                                ? "The leader cannot reach a majority of the replicas."
                                : await partition.Tiering.BackUpAsync().WaitAsync(timeout, time)
                        );
                    }
                    catch (TimeoutException)
                    {
                        return (partition.Id, storage.Client.Failure ?? "The upload is still running.");
                    }
                })
        );

    /// <summary>
    /// Reports the store's outage, or one partition's problem. Readiness does not depend on the result.
    /// </summary>
    internal HealthCheck CheckHealth()
    {
        var ofPartitions =
            from partition in host.Partitions
            let status = partition.Tiering.Status
            where status.Problem is not null || status.IsOverdue
            select $"{partition.Name}: {status.Problem ?? "Uploads are overdue."}";
        var problem = storage.Client.Failure ?? ofPartitions.FirstOrDefault();
        return new HealthCheck("tiering", problem is null, problem ?? "uploads are on time", IsRequired: false);
    }

    private async Task UploadIfDueAsync(CancellationToken stopping)
    {
        var (age, options) = (time.GetElapsedTime(_uploadedAt), storage.Options);
        var isChanged = !ReferenceEquals(_uploaded, cluster.Image);
        if (
            _uploaded is null
            || age >= HeartbeatMax
            || age >= options.DeleteDelay / 4
            || (isChanged && (age >= UploadSpacingMax || age >= options.UploadInterval / 2))
        )
            await UploadMetadataAsync(stopping);
    }

    private async Task SweepIfDueAsync()
    {
        var delay = storage.Options.DeleteDelay;
        if (
            _uploaded?.Backup is not { } backup
            || !host.IsClockTrusted
            || storage.Client.Failure is not null
            || (_sweptAt is { } last && time.GetElapsedTime(last) < delay)
        )
            return;
        _sweptAt = time.GetTimestamp();
        foreach (var id in (await ListTakenOverAsync()).Append(backup.Id))
        {
            await Metadata.DeleteOldAsync(
                id,
                id == backup.Id ? delay : storage.Options.LongDelay,
                keepsNewest: id == backup.Id
            );
            await _deletedTopics.SweepAsync(id, Metadata.NowMs);
        }
    }

    /// <summary>Leaves out a backup whose cluster still runs, so that a mistaken take-over deletes nothing.</summary>
    private async Task<IReadOnlyList<string>> ListTakenOverAsync()
    {
        List<string> stopped = [];
        foreach (var id in cluster.Image.Backup?.TakenOver ?? [])
        {
            var silenceMin = TimeSpan.FromTicks(Math.Max(storage.Options.DeleteDelay.Ticks, (HeartbeatMax * 3).Ticks));
            if (
                Metadata.NowMs - await Metadata.FindTimeAsync(id) is not { } silenceMs
                || silenceMs >= silenceMin.TotalMilliseconds
            )
                stopped.Add(id);
            else if (cluster.IsController)
                BackupLog.SourceIsRunning(storage.Logger, id);
        }

        return stopped;
    }

    private async Task RepeatAsync(Func<Task> work, CancellationToken stopping)
    {
        for (var failures = 0; !stopping.IsCancellationRequested; )
        {
            try
            {
                if (cluster.IsController && cluster.Image.FormatLevel >= ClusterFeatures.TieringLevel)
                    await Task.Run(work, stopping).WaitAsync(stopping);
                failures = 0;
            }
            catch (Exception e)
            {
                failures++;
                if (e is not (ObjectStoreException or MetadataUnavailableException or OperationCanceledException))
                    BackgroundWorkLog.EscapedException(storage.Logger, nameof(ClusterBackup), e);
            }

            await Task.Delay(ExponentialBackoff.Delay(CheckInterval, UploadSpacingMax, failures), time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

using System.Collections.Concurrent;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Observability;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>The state of <see cref="ClusterBackup.DetachAsync"/>.</summary>
/// <param name="Sources">The backups that the cluster still depends on.</param>
/// <param name="Copying">The number of partitions that have objects left to copy.</param>
/// <param name="Incomplete">The partitions that cannot be copied or checked.</param>
internal sealed record DetachState(
    IReadOnlyList<string> Sources,
    int Copying,
    IReadOnlyList<PartitionUpload> Incomplete
);

/// <summary>
/// The cluster-wide part of tiered storage (ADR 0035). Connects the parts of backup and restore, and runs the
/// controller's background work.
/// </summary>
internal sealed class ClusterBackup
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(10);

    private readonly ReplicationHost _host;
    private readonly IClusterMetadata _cluster;
    private readonly TimeProvider _time;
    private readonly HistoryRecords _records;
    private readonly BackupSweeper _sweeper;
    private readonly SourceSurvey _sources;

    /// <summary>The id of each subject's verification that has outlasted its call.</summary>
    private readonly ConcurrentDictionary<Guid, Guid> _runningChecks = [];
    private long? _sweptAt;
    private long? _surveyedAt;

    internal ClusterBackup(
        RemoteStorage storage,
        ReplicationHost host,
        IClusterMetadata cluster,
        IMetadataQuorum quorum,
        RestoringReplicas restoring,
        TimeProvider time
    )
    {
        (Storage, _host, _cluster, _time) = (storage, host, cluster, time);
        Metadata = new MetadataBackups(storage.Client, cluster.Configs, time);
        _records = new HistoryRecords(storage.Client, Metadata);
        storage.Folder = Folder = new BackupFolder(_records, cluster, storage.Options.DeleteDelay, time);
        Progress = new ProgressCollector(cluster, () => Peers, storage.Options.UploadInterval, time);
        Publisher = new BackupPublisher(storage, cluster, quorum, Folder, Metadata, _records, Progress, time);
        Leaders = new LeaderBackups(storage, host, Folder, Metadata, restoring, time);
        _sweeper = new BackupSweeper(storage, Folder, Metadata, _records, new(storage, cluster, quorum));
        _sources = new SourceSurvey(storage, cluster);
    }

    internal RemoteStorage Storage { get; }

    internal MetadataBackups Metadata { get; }

    internal BackupFolder Folder { get; }

    internal ProgressCollector Progress { get; }

    internal BackupPublisher Publisher { get; }

    internal LeaderBackups Leaders { get; }

    /// <summary>Null until the broker accepts requests.</summary>
    internal IBackupPeers? Peers { get; set; }

    /// <inheritdoc cref="Peers"/>
    internal TransactionReconciler? Transactions { get; set; }

    private IBackupPeers ReadyPeers =>
        Peers ?? throw new BackupException(ErrorCode.BrokerNotAvailable, "The broker is starting.");

    /// <summary>Lets the partitions upload once the metadata has a backup id.</summary>
    internal void ApplyMetadata(MetadataImage image)
    {
        if (image.Backup?.Id is not { } id || id == Storage.BackupId)
            return;
        Storage.BackupId = id;
        BackupLog.Enabled(Storage.Logger, id);
    }

    /// <summary>Runs the controller's work until cancelled. A long deletion does not delay metadata uploads.</summary>
    internal Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(
            RepeatAsync(() => Publisher.PublishIfDueAsync(stopping), stopping),
            RepeatAsync(() => SweepIfDueAsync(stopping), stopping)
        );

    /// <summary>Uploads the metadata and the partitions now, and compares the store with them.</summary>
    internal Task<BackupVerdict> BackUpAsync(UploadOrder order, CancellationToken cancellationToken) =>
        new BackupRun(_cluster, ReadyPeers, _time).RunAsync(order, cancellationToken);

    /// <summary>
    /// On the controller, backs up partitions and reads their objects back, before another copy is given up. Returns
    /// those that are incomplete. The next call for the subject continues a verification that is still running.
    /// </summary>
    /// <param name="subject">A topic id; empty for the cluster.</param>
    /// <param name="partitions">The partitions; null for all.</param>
    internal async Task<IReadOnlyList<PartitionUpload>> VerifyAsync(
        Guid subject,
        IReadOnlyList<PartitionId>? partitions,
        CancellationToken cancellationToken
    )
    {
        var id = _runningChecks.GetOrAdd(subject, _ => _cluster.NewTopicId());
        var run = new BackupRun(_cluster, ReadyPeers, _time) { PublishAsync = Publisher.PublishAsync };
        var verdict = await run.RunAsync(new(id, VerifiesChecksums: true, partitions), cancellationToken);
        if (!verdict.Incomplete.Any(static each => each.IsRunning))
            _runningChecks.TryRemove(subject, out _);
        return verdict.Incomplete;
    }

    internal Task<BackupHistories> ReadHistoriesAsync()
    {
        Folder.EndLease();
        return Folder.ReadHistoriesAsync(_cluster.Image.Backup?.Id ?? "none");
    }

    /// <summary>
    /// On the controller, makes the leaders copy the objects of other backups, and releases those backups afterwards.
    /// The caller repeats the call until no source is left.
    /// </summary>
    internal async Task<DetachState> DetachAsync(CancellationToken cancellationToken)
    {
        await Publisher.PublishAsync(cancellationToken);
        await _cluster.DecideAsync(static machine => BackupDecisions.Detach(machine.Image), cancellationToken);
        return await ReleaseCopiedSourcesAsync(cancellationToken);
    }

    private async Task<DetachState> ReleaseCopiedSourcesAsync(CancellationToken cancellationToken)
    {
        var copying = (await Progress.AskAsync(cancellationToken)).Sum(static broker =>
            broker.Leaders.Count(static leader => leader.IsDetaching)
        );
        var incomplete = copying == 0 ? await VerifyAsync(Guid.Empty, partitions: null, cancellationToken) : [];
        if (copying == 0 && incomplete.Count == 0)
        {
            await _sources.RunAsync(cancellationToken);
            await Publisher.PublishAsync(cancellationToken);
        }

        return new DetachState([.. _cluster.Image.Backup?.Sources ?? []], copying, incomplete);
    }

    private async Task SweepIfDueAsync(CancellationToken stopping)
    {
        if (
            _cluster.Image.Backup is not { } backup
            || !Publisher.HasPublished
            || !_host.IsClockTrusted
            || Storage.Client.Failure is not null
            || !IsDue(_sweptAt, Storage.Options.DeleteDelay)
        )
            return;
        _sweptAt = _time.GetTimestamp();
        if (backup.IsDetaching)
        {
            await ReleaseCopiedSourcesAsync(stopping);
        }
        else if (!backup.TopicOrigins.IsEmpty || IsDue(_surveyedAt, Storage.Options.LongDelay))
        {
            await _sources.RunAsync(stopping);
            _surveyedAt = _sweptAt;
        }

        await _sweeper.SweepAsync(backup.Id);

        bool IsDue(long? lastAt, TimeSpan interval) => lastAt is not { } at || _time.GetElapsedTime(at) >= interval;
    }

    private async Task RepeatAsync(Func<Task> work, CancellationToken stopping)
    {
        await Task.Yield();
        for (var failures = 0; !stopping.IsCancellationRequested; )
        {
            try
            {
                if (_cluster.IsController)
                    await work().WaitAsync(stopping);
                failures = 0;
            }
            catch (Exception e) when (e is BackupException or UploadBlockedException)
            {
                if (failures++ == 0)
                    BackupLog.ControllerBlocked(Storage.Logger, e.Message);
            }
            catch (Exception e)
            {
                failures++;
                if (e is not (ObjectStoreException or MetadataUnavailableException or OperationCanceledException))
                    BackgroundWorkLog.EscapedException(Storage.Logger, nameof(ClusterBackup), e);
            }

            await Task.Delay(ExponentialBackoff.Delay(CheckInterval, RetryDelayMax, failures), _time, stopping)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
        }
    }
}

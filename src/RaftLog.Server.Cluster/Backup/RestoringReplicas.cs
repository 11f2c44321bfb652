using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Replication.Hosting;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Keeps this broker's replicas of restored topics closed until they have been created from the backup.
/// </summary>
/// <remarks>
/// An initial voter must not open empty, because empty replicas could elect a leader. Once a leader has reported, a
/// majority has the restored log, and Raft fills any other replica.
/// </remarks>
internal sealed class RestoringReplicas(
    ReplicationHost host,
    RemoteStorage? storage,
    ReplicaIdentity self,
    Func<MetadataImage> currentImage,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping
)
{
    private const int ConcurrentRestores = 8;

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(30);

    private readonly ReplicaRestorer _restorer = host.Restorer;
    private readonly AsyncSlots _slots = new(ConcurrentRestores);
    private readonly ConcurrentDictionary<RaftGroupId, Task> _running = [];
    private readonly ConcurrentDictionary<RaftGroupId, PartitionUpload> _failures = [];
    private readonly Lock _lock = new();
    private (string Key, Task<RestorePlan> Plan)? _plan;

    /// <summary>The replicas whose last attempt has failed. One that is running may succeed without help.</summary>
    internal IEnumerable<PartitionUpload> Failures =>
        _failures.Values.OrderBy(static each => each.Problem, StringComparer.Ordinal);

    /// <summary>Raised when <see cref="TakeFinished"/> has a replica.</summary>
    internal event Action? Finished;

    /// <summary>
    /// Returns true if the replica must stay closed for now, and starts its restore. Called by the applier.
    /// </summary>
    internal bool Holds(
        MetadataImage image,
        TopicImage topic,
        PartitionImage partition,
        Func<PartitionSettings> settings
    )
    {
        var group = topic.GroupOf(partition.Index);
        if (image.Backup?.PlanOf(topic.Id, partition.Index) is not { } planKey)
            return false;
        if (_running.ContainsKey(group))
            return true;
        if (_restorer.Exists(group))
            return false;
        var restore = _running[group] = RestoreAsync(
            planKey,
            group,
            new TopicPartition(topic.Name, partition.Index),
            settings()
        );
        _ = restore.ContinueWith(_ => Finished?.Invoke(), TaskScheduler.Default);
        return true;
    }

    /// <summary>Returns the replicas that may be opened now. Called by the applier.</summary>
    internal List<RaftGroupId> TakeFinished()
    {
        List<RaftGroupId> finished =
        [
            .. _running.Where(static each => each.Value.IsCompletedSuccessfully).Select(static each => each.Key),
        ];
        finished.ForEach(group => _running.TryRemove(group, out _));
        return finished;
    }

    /// <summary>Completes when every restore has stopped writing. Stop the object store first.</summary>
    internal async Task StoppedAsync() =>
        await Task.WhenAll(_running.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RestoreAsync(string planKey, RaftGroupId group, TopicPartition name, PartitionSettings settings)
    {
        await Task.Yield();
        for (var failures = 1; !_restorer.Exists(group); failures++)
        {
            try
            {
                using var slot = await _slots.TakeAsync();
                stopping.ThrowIfCancellationRequested();
                if (
                    currentImage().TryGetPartition(group, out var partition)
                    && !partition.State.IsReported
                    && partition.InitialVoters.Contains(self)
                )
                    await CreateAsync(planKey, group, name, settings);
                else
                    _restorer.DiscardPartial(group, name);
                break;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                var reason = e.Message.TrimEnd('.') + ".";
                var isPermanent =
                    e
                    is ObjectStoreException { IsBadObject: true }
                        or ObjectStoreException { IsPermanent: true }
                        or InvalidDataException;
                _failures[group] = new(
                    PartitionId.Of(group),
                    $"Restore of {name} failed on broker {self.Node}: {reason}",
                    !isPermanent
                );
                BackupLog.RestoreFailed(logger, name, reason);
            }

            await Task.Delay(ExponentialBackoff.Delay(RetryDelayMin, RetryDelayMax, failures), time, stopping);
        }

        _failures.TryRemove(group, out _);
        if (!currentImage().TopicsById.ContainsKey(group.TopicId))
            host.DeletePartitions([(group, name)]);
    }

    private async Task CreateAsync(string planKey, RaftGroupId group, TopicPartition name, PartitionSettings settings)
    {
        if (storage is null)
            throw new ObjectStoreException("This broker has no tiering.url.");
        var plan = await ReadPlanAsync(storage.Client, planKey);
        if (plan.Partitions.FirstOrDefault(each => each.Group == group) is not { } item)
            return;
        var source = await PartitionBackup.ReadAsync(storage, plan.BackupId, group, item.Manifest);
        var appended =
            name.Topic != TopicNames.ConsumerOffsets ? []
            : plan.OffsetBatches is not { } batches ? await Level8OffsetRewind.BuildBatchesAsync(plan, source)
            : batches.Where(each => each.Partition == name.Partition).Select(static each => each.Batch);
        await _restorer.RestoreAsync(source, name, settings, item.Downloads, appended);
    }

    private Task<RestorePlan> ReadPlanAsync(ObjectStoreClient store, string key)
    {
        lock (_lock)
        {
            if (_plan is not var (known, plan) || known != key || plan.IsFaulted)
                _plan = (key, plan = RestorePlan.ReadAsync(store, key));
            return plan;
        }
    }
}

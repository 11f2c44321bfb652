using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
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

    private readonly ReplicaRestorer _restorer = new(host);
    private readonly AsyncSlots _slots = new(ConcurrentRestores);
    private readonly ConcurrentDictionary<RaftGroupId, Task> _running = [];
    private RestorePlan? _plan;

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
        if (image.Backup is not { } backup || !backup.RestoredTopics.Contains(topic.Id))
            return false;
        if (_running.ContainsKey(group))
            return true;
        if (_restorer.Exists(group))
            return false;
        var restore = _running[group] = RestoreAsync(
            backup,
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

    private async Task RestoreAsync(
        BackupImage backup,
        RaftGroupId group,
        TopicPartition name,
        PartitionSettings settings
    )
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
                    await CreateAsync(backup, group, name, settings);
                else
                    _restorer.DiscardPartial(group, name);
                break;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                BackupLog.RestoreFailed(logger, name, e.Message.TrimEnd('.') + ".");
            }

            await Task.Delay(ExponentialBackoff.Delay(RetryDelayMin, RetryDelayMax, failures), time, stopping);
        }

        if (!currentImage().TopicsById.ContainsKey(group.TopicId))
            host.DeletePartitions([(group, name)]);
    }

    private async Task CreateAsync(
        BackupImage backup,
        RaftGroupId group,
        TopicPartition name,
        PartitionSettings settings
    )
    {
        if (storage is null)
            throw new ObjectStoreException("This broker has no tiering.url.");
        var plan = _plan ??= await RestorePlan.ReadAsync(storage.Client, backup);
        if (!plan.Partitions.TryGetValue(group, out var item))
            return;
        var source = await PartitionBackup.ReadAsync(storage, plan.Sources[0], group, item.Manifest);
        var amendment = name.Topic == TopicNames.ConsumerOffsets ? new GroupOffsetLowering(plan, source.TimeMs) : null;
        await _restorer.RestoreAsync(source, name, settings, item.Downloads, amendment);
    }
}

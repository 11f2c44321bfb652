using System.Collections.Immutable;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Storage.Log;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>
/// Reconciles the local partitions with the committed metadata. Opens assigned replicas, applies config changes, and
/// removes replicas that a committed record deleted or reassigned. Never deletes a replica merely because the metadata
/// lacks it.
/// </summary>
/// <remarks>
/// A single loop applies images in order, skipping superseded images. Opening and deleting block, so the loop runs on
/// the thread pool, never on a pump. Posted images wait until <see cref="Start"/>.
/// </remarks>
internal sealed class PartitionApplier
{
    private readonly ReplicationHost _host;
    private readonly ConfigApplier _configs;
    private readonly PlacementApplier _placements;
    private readonly ReplicaIdentity _self;
    private readonly BlockingLoop _openers;
    private readonly WitnessApplier _witnesses;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();

    // One pending signal is enough: each iteration takes the newest image and all waiters.
    private readonly Channel<bool> _signals = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private List<TaskCompletionSource> _waiting = [];
    private (MetadataImage Image, LogIndex Index)? _newest;
    private long _postedIndex;
    private bool _isStopped;
    private Task _loop = Task.CompletedTask;
    private MetadataImage _applied = MetadataImage.Empty;
    private long _appliedIndex;
    private long _sweepFrom = long.MaxValue;
    private bool _isSwept;
    private bool _awaitsController;

    /// <summary>True once the applied image has every change that was committed before this broker started.</summary>
    private bool _isMetadataCurrent;

    internal PartitionApplier(
        ReplicationHost host,
        ConfigLookup configs,
        ReplicaIdentity self,
        int openThreads,
        TimeProvider time,
        ILogger logger
    )
    {
        (_host, _self, _time, _logger) = (host, self, time, logger);
        Unopened = new UnopenedPartitions(time);
        _configs = new ConfigApplier(host, configs);
        _placements = new PlacementApplier(host);
        _openers = new BlockingLoop(openThreads);
        _witnesses = new WitnessApplier(host, self, _openers, TryOpen, Try);
    }

    /// <summary>
    /// Raised on the loop before an image is applied, so that new brokers are known before their partitions open.
    /// </summary>
    internal event Action<MetadataImage>? Applying;

    /// <summary>Raised on the loop with the deleted topics that this broker has fully removed.</summary>
    internal event Action<IReadOnlyCollection<Guid>>? Deleted;

    /// <summary>The memory budget's cap on <c>log.cleaner.dedupe.buffer.size</c>.</summary>
    internal int KeyMapBytesMax { get; init; } = int.MaxValue;

    /// <summary>No image below this format level is applied, so no partition opens before an offline upgrade.</summary>
    internal int FormatLevelMin { get; init; }

    /// <summary>Holds back the replicas of restored topics until their logs exist.</summary>
    internal RestoringReplicas? Restoring { get; init; }

    /// <summary>The last applied metadata index (inclusive). Thread-safe.</summary>
    internal LogIndex AppliedIndex => new(Volatile.Read(ref _appliedIndex));

    /// <summary>Assigned partitions that failed to open. They are retried until they succeed.</summary>
    internal UnopenedPartitions Unopened { get; }

    /// <summary>Starts the loop.</summary>
    /// <param name="awaitsController">
    /// True if the local metadata may be so old that partitions opened with its outdated replica sets could elect a
    /// second leader. No partition is then opened until the metadata reaches the index given to
    /// <see cref="SetRegistrationIndex"/>.
    /// </param>
    /// <param name="isStandalone">True if no other broker can have newer metadata.</param>
    internal void Start(bool awaitsController, bool isStandalone = false)
    {
        (_awaitsController, _isMetadataCurrent) = (awaitsController, isStandalone);
        _host.PartitionsDeleted += Wake;
        Unopened.Due += Wake;
        Restoring?.Finished += Wake;
        _loop = Task.Run(ApplyAllAsync);
    }

    /// <summary>Queues an image, which a later image may replace. Does not block.</summary>
    internal void Post(MetadataImage image, LogIndex index)
    {
        lock (_lock)
        {
            if (index.Value < _postedIndex)
                return;
            (_newest, _postedIndex) = ((image, index), index.Value);
        }

        _signals.Writer.TryWrite(true);
    }

    /// <summary>
    /// Sets the controller's commit index at this broker's registration. Images at or after that index include every
    /// change committed before this broker started.
    /// </summary>
    internal void SetRegistrationIndex(LogIndex index)
    {
        Volatile.Write(ref _sweepFrom, index.Value);
        _signals.Writer.TryWrite(true);
    }

    /// <summary>Completes when every image posted so far is applied.</summary>
    internal Task AppliedAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_isStopped)
                return Task.CompletedTask;
            _waiting.Add(done);
        }

        _signals.Writer.TryWrite(true);
        return done.Task;
    }

    /// <summary>
    /// Like <see cref="AppliedAsync"/>, but also waits up to a few seconds for every open partition to know its leader.
    /// </summary>
    internal async Task SettledAsync()
    {
        await AppliedAsync();
        await SettledAsync(_host.Partitions.Select(static partition => partition.Id), ControllerTimeouts.LeaderWaitMax);
    }

    /// <summary>
    /// Completes when this broker's replicas among <paramref name="groups"/> know their leaders, or after
    /// <paramref name="timeout"/>.
    /// </summary>
    internal async Task SettledAsync(IEnumerable<RaftGroupId> groups, TimeSpan timeout)
    {
        var settled = Task.WhenAll(
            groups.Select(group => _host.TryGet(group, out var partition) ? partition.Settled : Task.CompletedTask)
        );
        await settled
            .WaitAsync(timeout, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Applies the queued image and stops the loop.</summary>
    internal Task StopAsync()
    {
        _host.PartitionsDeleted -= Wake;
        Unopened.Dispose();
        _signals.Writer.TryComplete();
        return _loop;
    }

    private void Wake() => _signals.Writer.TryWrite(true);

    private async Task ApplyAllAsync()
    {
        var isMore = true;
        while (isMore)
        {
            isMore = await _signals.Reader.WaitToReadAsync();
            _signals.Reader.TryRead(out _);
            (MetadataImage Image, LogIndex Index)? newest;
            List<TaskCompletionSource> waiting;
            lock (_lock)
            {
                (newest, _newest) = (_newest, null);
                (waiting, _waiting) = (_waiting, []);
                _isStopped = !isMore;
            }

            _isMetadataCurrent |= (newest?.Index ?? AppliedIndex).Value >= Volatile.Read(ref _sweepFrom);
            if (newest is { } next)
                ApplyOrHold(next.Image, next.Index);
            if (isMore)
                RetryUnopened(_applied);
            OpenRestored(_applied);
            SweepLeftovers(_applied, AppliedIndex);
            ConfirmDeletions(_applied);
            foreach (var done in waiting)
                done.TrySetResult();
        }
    }

    private void ApplyOrHold(MetadataImage image, LogIndex index)
    {
        if (image.FormatLevel >= FormatLevelMin && (!_awaitsController || _isMetadataCurrent))
        {
            Apply(image, index);
            return;
        }

        // The image is not applied yet, but still raise Applying: the image's broker addresses are needed to reach the
        // controller.
        Applying?.Invoke(image);
        lock (_lock)
            _newest ??= (image, index);
    }

    private void Apply(MetadataImage image, LogIndex index)
    {
        var before = _applied;
        if (ReferenceEquals(before, image))
        {
            // Advance the applied index even if the entry changes nothing, such as a new leader's no-op.
            Volatile.Write(ref _appliedIndex, index.Value);
            return;
        }

        _applied = image;
        Applying?.Invoke(image);
        var configsDiffer = ConfigApplier.ConfigsDiffer(before, image);

        // Before opening partitions, whose producer state expiry depends on the host's configs.
        if (configsDiffer)
            _configs.ConfigureHost(image, KeyMapBytesMax);
        if (!ReferenceEquals(before.TopicsById, image.TopicsById))
        {
            DeleteRemovedTopics(before, image);
            List<(TopicImage, PartitionImage)> changed = [.. image.PartitionsChangedSince(before)];
            ApplyUncleanElections(changed);
            DeleteReassigned(changed);
            OpenNew(image, changed);
            _witnesses.Apply(changed);
            foreach (var (topic, partition) in changed)
                _placements.Apply(topic, partition);
        }

        DeleteLeftovers(image);
        if (configsDiffer)
            _configs.ConfigurePartitions(before, image);
        Volatile.Write(ref _appliedIndex, index.Value);
    }

    /// <summary>
    /// Removes the partitions of deleted topics from lookups immediately. Their files are deleted in the background.
    /// </summary>
    private void DeleteRemovedTopics(MetadataImage before, MetadataImage image)
    {
        foreach (var topic in before.TopicsById.Values.Where(topic => !image.TopicsById.ContainsKey(topic.Id)))
        {
            var partitions = topic.Partitions.Select(partition =>
                (topic.GroupOf(partition.Index), new TopicPartition(topic.Name, partition.Index))
            );
            Try(topic, partition: 0, () => Delete(partitions, image));
            _witnesses.Deleted(topic);
            foreach (var partition in topic.Partitions)
                _placements.Forget(topic.GroupOf(partition.Index));
        }
    }

    /// <summary>
    /// Applies unclean elections before replicas are opened. The local replica either is the survivor (the replica
    /// whose log the election chose) and continues as the only voter, or gives up its log (ADR 0013).
    /// </summary>
    private void ApplyUncleanElections(List<(TopicImage Topic, PartitionImage Partition)> changed)
    {
        foreach (var (topic, partition) in changed.Where(static row => row.Partition.Survivor is not null))
            Try(topic, partition.Index, () => ApplyUncleanElection(topic, partition));
    }

    private void ApplyUncleanElection(TopicImage topic, PartitionImage partition)
    {
        if (partition.Survivor is not { } survivor)
            return;
        var group = topic.GroupOf(partition.Index);
        var name = new TopicPartition(topic.Name, partition.Index);
        if (_host.UncleanRecovery.IsOutdated(group, survivor.Epoch))
            _placements.Forget(group);
        var hasLeader = partition.LeaderEpoch > survivor.Epoch;

        // The unclean election is over once other replicas have copied the survivor's log. If the survivor's disk shows
        // no takeover by then, the disk must be an old copy, such as a backup. Taking over again would fork the log.
        var isOver = hasLeader && partition.State.Voters.Copies().Any(copy => copy != _self);
        if (survivor.Replica == _self && !isOver)
            _host.UncleanRecovery.ContinueAsSoleVoter(group, name, survivor.Epoch, survivor.Markers);
        else
            _host.UncleanRecovery.Follow(
                group,
                name,
                survivor.Epoch,
                hasLeader,
                isAssigned: IsAssignedLocally(partition)
            );
    }

    /// <summary>
    /// Deletes replicas that are no longer placed on this broker, once a leader has reported a committed configuration
    /// without them. Until then the replica is kept.
    /// </summary>
    private void DeleteReassigned(List<(TopicImage Topic, PartitionImage Partition)> changed)
    {
        foreach (var (topic, partition) in changed.Where(row => IsPlacedElsewhere(row.Partition)))
            Try(topic, partition.Index, () => DeleteExcluded(topic, partition));
    }

    private bool IsPlacedElsewhere(PartitionImage partition) =>
        !IsAssignedLocally(partition) && partition.State.LeaderEpoch >= Term.Zero;

    private bool DeleteExcluded(TopicImage topic, PartitionImage partition)
    {
        var isDeleted = _host.DeleteExcluded(
            topic.GroupOf(partition.Index),
            partition.State.LeaderEpoch,
            partition.State.ConfigurationIndex
        );
        if (isDeleted)
            PartitionApplierLog.ReplicaMovedAway(_logger, topic.Name, partition.Index);
        return isDeleted;
    }

    /// <summary>
    /// Runs once after startup, and deletes replicas that were reassigned while the broker was down. Waits for the
    /// metadata to catch up with the controller, because a later image may assign the replica here again. Each replica
    /// is opened first: its log may hold a newer, unreported configuration that still includes the replica. In that
    /// case the replica stays open, and the next leader reports the configuration.
    /// </summary>
    private void SweepLeftovers(MetadataImage image, LogIndex index)
    {
        if (_isSwept || index.Value < Volatile.Read(ref _sweepFrom))
            return;
        _isSwept = true;
        _witnesses.SweepLeftovers(image);
        Recovery.UnknownReplicas.Sweep(_host, image, Try, _logger);
        foreach (var group in _host.ListLeftovers())
        {
            if (!image.TryGetTopic(group.TopicId, out var topic) || group.Partition >= topic.Partitions.Length)
                continue;
            var partition = topic.Partitions[group.Partition];
            if (!IsPlacedElsewhere(partition) || IsOutdated(topic, partition))
                continue;
            Try(topic, partition.Index, () =>
            {
                Open(image, topic, partition);
                if (!DeleteExcluded(topic, partition))
                    PartitionApplierLog.ReplicaKept(_logger, topic.Name, partition.Index);
            });
        }
    }

    /// <summary>
    /// Deletes the remaining replicas of deleted topics that await this broker's confirmation. Covers deletions that
    /// happened while the broker was down, were interrupted, or failed.
    /// </summary>
    private void DeleteLeftovers(MetadataImage image)
    {
        if (PendingDeletions(image) is { Count: > 0 } awaited)
            Delete(
                ReplicasOf(awaited)
                    .Select(group => (group, new TopicPartition(awaited[group.TopicId].Name, group.Partition)))
                    .ToList(),
                image
            );
    }

    private void Delete(IEnumerable<(RaftGroupId, TopicPartition)> partitions, MetadataImage image) =>
        _host.DeletePartitions(partitions, group =>
            image.DeletedTopics.GetValueOrDefault(group.TopicId)?.KeptPartitions.Contains(group.Partition) == true
        );

    /// <summary>
    /// Raises <c>Deleted</c> for deleted topics that await this broker's confirmation and have no replicas left here.
    /// </summary>
    private void ConfirmDeletions(MetadataImage image)
    {
        if (PendingDeletions(image) is not { Count: > 0 } awaited)
            return;
        var gone = awaited.Keys.Except(ReplicasOf(awaited).Select(static group => group.TopicId)).ToList();
        if (gone.Count > 0)
            Deleted?.Invoke(gone);
    }

    private Dictionary<Guid, DeletedTopicImage>? PendingDeletions(MetadataImage image) =>
        image.DeletedTopics.IsEmpty
            ? null
            : image
                .DeletedTopics.Values.Where(topic => topic.AwaitedBrokers.Contains(_self.Node.Value))
                .ToDictionary(static topic => topic.Id);

    private IEnumerable<RaftGroupId> ReplicasOf(Dictionary<Guid, DeletedTopicImage> topics) =>
        _host.ListReplicas().Where(group => topics.ContainsKey(group.TopicId));

    private void OpenNew(MetadataImage image, List<(TopicImage Topic, PartitionImage Partition)> changed)
    {
        var wanted = changed
            .Where(row => IsAssignedLocally(row.Partition) && !IsOutdated(row.Topic, row.Partition))
            .Where(row => !_host.TryGet(row.Topic.GroupOf(row.Partition.Index), out _))
            .Where(row =>
                Restoring?.Holds(image, row.Topic, row.Partition, () => _configs.PartitionSettingsOf(image, row.Topic))
                != true
            )
            .ToList();
        _openers.ForEach(wanted, row => TryOpen(row.Topic, row.Partition, () => Open(image, row.Topic, row.Partition)));
    }

    private void OpenRestored(MetadataImage image)
    {
        foreach (var group in Restoring?.TakeFinished() ?? [])
        {
            if (
                Find(image, group) is not var (topic, partition)
                || !IsAssignedLocally(partition)
                || IsOutdated(topic, partition)
            )
                continue;
            TryOpen(topic, partition, () => Open(image, topic, partition));
            _placements.Apply(topic, partition);
        }
    }

    private void TryOpen(TopicImage topic, PartitionImage partition, Action open)
    {
        try
        {
            open();
            if (Unopened.Remove(topic.GroupOf(partition.Index)))
                PartitionApplierLog.PartitionOpenedAtLast(_logger, topic.Name, partition.Index);
        }
        // One partition that cannot be opened must not keep the others, or later images, from being applied.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            var reason = (e is StorageFailedException ? e.InnerException ?? e : e).Message;
            var backoff = Unopened.Add(
                new UnopenedPartition(
                    topic.GroupOf(partition.Index),
                    new TopicPartition(topic.Name, partition.Index),
                    reason
                )
            );
            if (!AwaitsElection(e, partition))
                PartitionApplierLog.PartitionNotOpened(_logger, topic.Name, partition.Index, backoff.TotalSeconds, e);
        }
    }

    /// <summary>
    /// True if a crash has interrupted an unclean election that this image lacks. A later image completes it.
    /// </summary>
    private static bool AwaitsElection(Exception failure, PartitionImage partition) =>
        failure is InvalidHardStateException terms
        && terms.InLog.IsInOtherHistoryThan(terms.Recorded)
        && !(partition.Survivor?.Epoch >= terms.InLog);

    /// <summary>
    /// Retries unopened partitions that are due, and drops those that were reassigned or superseded by an unclean
    /// election.
    /// </summary>
    private void RetryUnopened(MetadataImage image)
    {
        foreach (var group in Unopened.All.Select(static each => each.Group).ToList())
        {
            var isWanted =
                Find(image, group) is var (topic, partition)
                && (
                    IsAssignedLocally(partition)
                        ? !IsOutdated(topic, partition)
                        : _witnesses.IsAssignedLocally(partition)
                );
            if (!isWanted)
                Unopened.Remove(group);
        }

        List<(TopicImage, PartitionImage)> withWitnesses = [];
        foreach (var group in Unopened.DueNow.ToList())
        {
            if (Find(image, group) is not { } found)
                continue;
            if (IsAssignedLocally(found.Partition))
            {
                TryOpen(found.Topic, found.Partition, () => Open(image, found.Topic, found.Partition));
                _placements.Apply(found.Topic, found.Partition);
            }
            else
            {
                withWitnesses.Add(found);
            }
        }

        _witnesses.Apply(withWitnesses);
        Unopened.ScheduleRetry();
    }

    private static (TopicImage Topic, PartitionImage Partition)? Find(MetadataImage image, RaftGroupId group) =>
        image.TryGetTopic(group.TopicId, out var topic) && group.Partition < topic.Partitions.Length
            ? (topic, topic.Partitions[group.Partition])
            : null;

    /// <summary>
    /// True if an unclean election superseded the local replica's log. The replica stays closed until the survivor
    /// leads.
    /// </summary>
    private bool IsOutdated(TopicImage topic, PartitionImage partition) =>
        partition.Survivor is { } survivor
        && survivor.Replica != _self
        && _host.UncleanRecovery.IsOutdated(topic.GroupOf(partition.Index), survivor.Epoch);

    /// <summary>
    /// True if this replica is a current or target member. A replica of this broker's previous data directory does not
    /// count.
    /// </summary>
    private bool IsAssignedLocally(PartitionImage partition) => partition.IsPlacedOn(_self);

    private void Open(MetadataImage image, TopicImage topic, PartitionImage partition)
    {
        // If an unclean election chose this replica, retry making it the only voter, in case an earlier attempt failed.
        if (partition.Survivor?.Replica == _self)
            ApplyUncleanElection(topic, partition);
        var opened = _host.OpenPartition(
            topic.GroupOf(partition.Index),
            new TopicPartition(topic.Name, partition.Index),
            [.. partition.FirstVoters.Select(v => new Member(v.Node, v.NodeUuid))],
            _configs.PartitionSettingsOf(image, topic),
            partition.State.IsReported
                ? new RaftConfiguration
                {
                    Voters = MembersOf(partition.State.Voters),
                    Learners = MembersOf(partition.State.Learners),
                }
                : null,
            partition.State.ConfigurationIndex,
            ElectionForecast.FloorOf(partition.State),
            _isMetadataCurrent
        );

        // A sole voter serves produce requests before the other partitions are open and get their placements.
        opened.Published.ReassignmentReplicaCount = partition.ReassignmentReplicaCount;
    }

    private static Member[] MembersOf(ImmutableArray<ReplicaIdentity> replicas) =>
        [.. replicas.Select(static replica => new Member(replica.Node, replica.NodeUuid))];

    private void Try(TopicImage topic, int partition, Action action)
    {
        try
        {
            action();
        }
        // One partition that cannot be opened must not keep the others, or later images, from being applied.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            PartitionApplierLog.PartitionNotApplied(_logger, topic.Name, partition, e);
        }
    }
}

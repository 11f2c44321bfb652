using System.Collections.Immutable;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Forwarding;
using RaftLog.Storage.Log;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Brings this broker's partitions in line with the committed metadata: opens what it should have, closes and trashes what a committed
/// record deleted or moved away, hands on altered configs. Never deletes because something is absent.
/// </summary>
/// <remarks>
/// One loop applies images in their order, skipping those that are already outdated; opening and deleting block, so it runs on the thread
/// pool, never on a pump. It begins with <see cref="Start"/>: until then images wait.
/// </remarks>
internal sealed class PartitionApplier
{
    private readonly ReplicationHost _host;
    private readonly ConfigLookup _configs;
    private readonly ReplicaIdentity _self;
    private readonly WitnessApplier _witnesses;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();

    // One signal is enough: the loop takes the newest image and everybody who waits.
    private readonly Channel<bool> _signals = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private List<TaskCompletionSource> _waiting = [];
    private (MetadataImage Image, LogIndex Index)? _newest;
    private long _postedIndex;
    private bool _isStopped;
    private Task _loop = Task.CompletedTask;
    private MetadataImage _applied = MetadataImage.Empty;
    private long _appliedIndex;

    // What each open partition was told last: telling wakes a group that sleeps.
    private readonly Dictionary<RaftGroupId, Placement> _told = [];
    private long _sweepFrom = long.MaxValue;
    private bool _isSwept;
    private bool _awaitsController;

    internal PartitionApplier(ReplicationHost host, ConfigLookup configs, ReplicaIdentity self, TimeProvider time, ILogger logger)
    {
        (_host, _configs, _self, _time, _logger, Unopened) = (host, configs, self, time, logger, new UnopenedPartitions(time));
        _witnesses = new WitnessApplier(host, self, TryOpen, Try);
    }

    /// <summary>Told, on the loop, before an image is applied: who is registered comes before what they lead.</summary>
    internal event Action<MetadataImage>? Applying;

    /// <summary>Told, on the loop, which deleted topics this broker has nothing of any more.</summary>
    internal event Action<IReadOnlyCollection<Guid>>? Deleted;

    /// <summary>The memory budget's cap on <c>log.cleaner.dedupe.buffer.size</c>.</summary>
    internal int KeyMapBytesMax { get; init; } = int.MaxValue;

    /// <summary>Up to where the metadata are applied (inclusive); any thread.</summary>
    internal LogIndex AppliedIndex => new(Volatile.Read(ref _appliedIndex));

    /// <summary>What this broker should have and cannot open: tried again until it can.</summary>
    internal UnopenedPartitions Unopened { get; }

    /// <summary>Begins to apply.</summary>
    /// <param name="awaitsController">
    /// True when the metadata here may be those of long ago, whose members would elect leaders beside those of today: nothing is opened by them, but only by
    /// what the controller had when this broker registered (<see cref="CurrentFrom"/>).
    /// </param>
    internal void Start(bool awaitsController)
    {
        _awaitsController = awaitsController;
        _host.PartitionsDeleted += LookAgain;
        Unopened.Due += LookAgain;
        _loop = Task.Run(ApplyAllAsync);
    }

    /// <summary>Has an image applied, or a later one in its place. Does not block.</summary>
    internal void Post(MetadataImage image, LogIndex index)
    {
        lock (_lock)
        {
            if (index.Value < _postedIndex) return;
            (_newest, _postedIndex) = ((image, index), index.Value);
        }

        _signals.Writer.TryWrite(true);
    }

    /// <summary>
    /// Says up to where the controller's metadata had been committed when this broker registered: what they say from there on is no older than
    /// this run.
    /// </summary>
    internal void CurrentFrom(LogIndex index)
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
            if (_isStopped) return Task.CompletedTask;
            _waiting.Add(done);
        }

        _signals.Writer.TryWrite(true);
        return done.Task;
    }

    /// <summary>As <see cref="AppliedAsync"/>, and every partition that is open here knows its leader, or has had some seconds to find one.</summary>
    internal async Task SettledAsync()
    {
        await AppliedAsync();
        await SettledAsync(_host.Partitions.Select(static partition => partition.Id), Patience.ForLeaders);
    }

    /// <summary>Completes when this broker's replicas among <paramref name="groups"/> know their leaders, or after <paramref name="patience"/>.</summary>
    internal async Task SettledAsync(IEnumerable<RaftGroupId> groups, TimeSpan patience)
    {
        var settled = Task.WhenAll(groups.Select(group => _host.TryGet(group, out var partition) ? partition.Settled : Task.CompletedTask));
        if (!settled.IsCompleted) await Task.WhenAny(settled, Task.Delay(patience, _time));
    }

    /// <summary>Applies what is queued and ends.</summary>
    internal Task StopAsync()
    {
        _host.PartitionsDeleted -= LookAgain;
        Unopened.Dispose();
        _signals.Writer.TryComplete();
        return _loop;
    }

    private void LookAgain() => _signals.Writer.TryWrite(true);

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

            if (newest is { } next) ApplyOrHold(next.Image, next.Index);
            if (isMore) RetryUnopened(_applied);
            SweepLeftovers(_applied, AppliedIndex);
            ConfirmDeletions(_applied);
            foreach (var done in waiting) done.TrySetResult();
        }
    }

    private void ApplyOrHold(MetadataImage image, LogIndex index)
    {
        if (!_awaitsController || index.Value >= Volatile.Read(ref _sweepFrom))
        {
            _awaitsController = false;
            Apply(image, index);
            return;
        }

        // It says where the other brokers are, and one of them is the controller.
        Applying?.Invoke(image);
        lock (_lock) _newest ??= (image, index);
    }

    private void Apply(MetadataImage image, LogIndex index)
    {
        var before = _applied;
        if (ReferenceEquals(before, image))
        {
            // An entry that changes nothing, such as a new leader's first one: this broker has followed it all the same.
            Volatile.Write(ref _appliedIndex, index.Value);
            return;
        }

        _applied = image;
        Applying?.Invoke(image);
        var configsDiffer = ConfigsDiffer(before, image);
        if (configsDiffer) ConfigureHost(image); // before partitions are opened: what they remember of producers depends on it
        if (!ReferenceEquals(before.TopicsById, image.TopicsById))
        {
            DeleteGone(before, image);
            FollowSurvivors(before, image);
            DeleteMovedAway(before, image);
            OpenNew(before, image);
            _witnesses.Apply(image.TopicsById.Values.Where(topic => !before.TopicsById.TryGetValue(topic.Id, out var old) || !ReferenceEquals(old, topic)));
            TellPlacements(before, image);
        }

        DeleteLeftovers(image);
        if (configsDiffer) ConfigurePartitions(image);
        Volatile.Write(ref _appliedIndex, index.Value);
    }

    /// <summary>Nobody finds their partitions from here on; what they have on the disk goes behind.</summary>
    private void DeleteGone(MetadataImage before, MetadataImage image)
    {
        foreach (var topic in before.TopicsById.Values.Where(topic => !image.TopicsById.ContainsKey(topic.Id)))
        {
            var partitions = topic.Partitions.Select(partition => (topic.GroupOf(partition.Index), new TopicPartition(topic.Name, partition.Index)));
            Try(topic, partition: 0, () => _host.DeletePartitions(partitions));
            _witnesses.Deleted(topic);
        }
    }

    /// <summary>
    /// Where a partition went on from one replica, this broker's follows before it is opened: as the survivor, or by giving up what it has (ADR 0013).
    /// </summary>
    private void FollowSurvivors(MetadataImage before, MetadataImage image)
    {
        foreach (var (id, topic) in image.TopicsById)
        {
            if (before.TopicsById.TryGetValue(id, out var old) && ReferenceEquals(old, topic)) continue;
            foreach (var partition in topic.Partitions)
            {
                if (partition.Survivor is { } survivor) Try(topic, partition.Index, () => FollowSurvivor(topic, partition, survivor));
            }
        }
    }

    private void FollowSurvivor(TopicImage topic, PartitionImage partition, PartitionSurvivor survivor)
    {
        var group = topic.GroupOf(partition.Index);
        var name = new TopicPartition(topic.Name, partition.Index);

        // The replica that is opened next has been told nothing.
        if (_host.Survivors.IsOutdated(group, survivor.Epoch)) _told.Remove(group);
        var isLed = partition.LeaderEpoch > survivor.Epoch;

        // Once others have what it had, a survivor that has not gone on yet is an old disk of it, as from a backup: it would begin a second history.
        var isOver = isLed && partition.State.Voters.Copies().Any(copy => copy != _self);
        if (survivor.Replica == _self && !isOver) _host.Survivors.GoOnAlone(group, name, survivor.Epoch);
        else _host.Survivors.Follow(group, name, survivor.Epoch, isLed, isWanted: IsMine(partition));
    }

    /// <summary>
    /// A replica that belongs to its partition by no account, where a leader has reported a committed configuration without it, is thrown away.
    /// Before a report nobody knows, and it stays.
    /// </summary>
    private void DeleteMovedAway(MetadataImage before, MetadataImage image)
    {
        foreach (var (id, topic) in image.TopicsById)
        {
            if (before.TopicsById.TryGetValue(id, out var old) && ReferenceEquals(old, topic)) continue;
            foreach (var partition in topic.Partitions)
            {
                if (IsMine(partition) || partition.State.LeaderEpoch < Term.Zero) continue;
                Try(topic, partition.Index, () => DeleteExcluded(topic, partition));
            }
        }
    }

    private bool DeleteExcluded(TopicImage topic, PartitionImage partition)
    {
        var isDeleted = _host.DeleteExcluded(topic.GroupOf(partition.Index), partition.State.LeaderEpoch, partition.State.ConfigurationIndex);
        if (isDeleted) Log.ReplicaMovedAway(_logger, topic.Name, partition.Index);
        return isDeleted;
    }

    /// <summary>
    /// Once after the start: replicas of an earlier run that were moved away meanwhile. Not before the metadata have caught up with the
    /// controller: an old image may say that a replica is gone which a later one has again. And not before the replica was asked: it may know
    /// of a configuration that has it again and that no leader lived to report. Then it stays open, and whoever leads reports.
    /// </summary>
    private void SweepLeftovers(MetadataImage image, LogIndex index)
    {
        if (_isSwept || index.Value < Volatile.Read(ref _sweepFrom)) return;
        _isSwept = true;
        _witnesses.SweepLeftovers(image);
        Recovery.UnknownReplicas.Sweep(_host, image, Try, _logger);
        foreach (var group in _host.ListLeftovers())
        {
            if (!image.TryGetTopic(group.TopicId, out var topic) || group.Partition >= topic.Partitions.Length) continue;
            var partition = topic.Partitions[group.Partition];
            if (IsMine(partition) || partition.State.LeaderEpoch < Term.Zero || IsOutdated(topic, partition)) continue;
            Try(topic, partition.Index, () =>
            {
                Open(image, topic, partition);
                if (!DeleteExcluded(topic, partition)) Log.ReplicaKept(_logger, topic.Name, partition.Index);
            });
        }
    }

    /// <summary>
    /// Of deleted topics that wait for this broker: what it had when it was not running, or had not thrown away yet when it ended, or could not.
    /// </summary>
    private void DeleteLeftovers(MetadataImage image)
    {
        if (AwaitedHere(image) is { Count: > 0 } awaited)
            _host.DeletePartitions(ReplicasOf(awaited).Select(group => (group, new TopicPartition(awaited[group.TopicId].Name, group.Partition))).ToList());
    }

    /// <summary>Says which of the deleted topics that wait for this broker have nothing left here.</summary>
    private void ConfirmDeletions(MetadataImage image)
    {
        if (AwaitedHere(image) is not { Count: > 0 } awaited) return;
        var gone = awaited.Keys.Except(ReplicasOf(awaited).Select(static group => group.TopicId)).ToList();
        if (gone.Count > 0) Deleted?.Invoke(gone);
    }

    private Dictionary<Guid, DeletedTopicImage>? AwaitedHere(MetadataImage image) => image.DeletedTopics.IsEmpty
        ? null
        : image.DeletedTopics.Values.Where(topic => topic.AwaitedBrokers.Contains(_self.Node.Value)).ToDictionary(static topic => topic.Id);

    private IEnumerable<RaftGroupId> ReplicasOf(Dictionary<Guid, DeletedTopicImage> topics) =>
        _host.ListReplicas().Where(group => topics.ContainsKey(group.TopicId));

    private void OpenNew(MetadataImage before, MetadataImage image)
    {
        var wanted = new List<(TopicImage Topic, PartitionImage Partition)>();
        foreach (var (id, topic) in image.TopicsById)
        {
            if (before.TopicsById.TryGetValue(id, out var old) && ReferenceEquals(old, topic)) continue;
            foreach (var partition in topic.Partitions)
            {
                if (IsMine(partition) && !IsOutdated(topic, partition) && !_host.TryGet(topic.GroupOf(partition.Index), out _)) wanted.Add((topic, partition));
            }
        }

        Parallel.ForEach(wanted, row => TryOpen(row.Topic, row.Partition, () => Open(image, row.Topic, row.Partition)));
    }

    private void TryOpen(TopicImage topic, PartitionImage partition, Action open)
    {
        try
        {
            open();
            if (Unopened.Remove(topic.GroupOf(partition.Index))) Log.PartitionOpenedAtLast(_logger, topic.Name, partition.Index);
        }
#pragma warning disable CA1031 // One partition that cannot be opened must not keep the others, or later images, from being applied.
        catch (Exception e)
#pragma warning restore CA1031
        {
            var reason = (e is StorageFailedException ? e.InnerException ?? e : e).Message;
            var pause = Unopened.Add(new UnopenedPartition(topic.GroupOf(partition.Index), new TopicPartition(topic.Name, partition.Index), reason));
            Log.PartitionNotOpened(_logger, topic.Name, partition.Index, pause.TotalSeconds, e);
        }
    }

    /// <summary>Tries those again that are due, and forgets those that this broker shall not have any more.</summary>
    private void RetryUnopened(MetadataImage image)
    {
        foreach (var group in Unopened.All.Select(static each => each.Group).ToList())
        {
            var isWanted = Find(image, group) is var (topic, partition) && (IsMine(partition) ? !IsOutdated(topic, partition) : _witnesses.IsMine(partition));
            if (!isWanted) Unopened.Remove(group);
        }

        var withWitnesses = new Dictionary<Guid, TopicImage>();
        foreach (var group in Unopened.DueNow.ToList())
        {
            if (Find(image, group) is not { } found) continue;
            if (IsMine(found.Partition))
            {
                TryOpen(found.Topic, found.Partition, () => Open(image, found.Topic, found.Partition));
                TellPlacement(found.Topic, found.Partition);
            }
            else
            {
                withWitnesses[group.TopicId] = found.Topic;
            }
        }

        _witnesses.Apply(withWitnesses.Values);
        Unopened.WaitForNext();
    }

    private static (TopicImage Topic, PartitionImage Partition)? Find(MetadataImage image, RaftGroupId group) =>
        image.TryGetTopic(group.TopicId, out var topic) && group.Partition < topic.Partitions.Length ? (topic, topic.Partitions[group.Partition]) : null;

    /// <summary>It holds what the partition has left behind, and stays closed until the survivor leads.</summary>
    private bool IsOutdated(TopicImage topic, PartitionImage partition) =>
        partition.Survivor is { } survivor && survivor.Replica != _self && _host.Survivors.IsOutdated(topic.GroupOf(partition.Index), survivor.Epoch);

    /// <summary>This very replica is wanted or there; one of this broker's earlier data directory is not this one.</summary>
    private bool IsMine(PartitionImage partition) => partition.IsPlacedOn(_self);

    private Partition Open(MetadataImage image, TopicImage topic, PartitionImage partition)
    {
        // Once more, if it could not be done before.
        if (partition.Survivor is { } survivor && survivor.Replica == _self) FollowSurvivor(topic, partition, survivor);
        return _host.OpenPartition(
            topic.GroupOf(partition.Index),
            new TopicPartition(topic.Name, partition.Index),
            [.. partition.FirstVoters.Select(v => new Member(v.Node, v.NodeUuid))],
            PartitionSettingsOf(image, topic),
            partition.State.IsReported ? new RaftConfiguration { Voters = MembersOf(partition.State.Voters), Learners = MembersOf(partition.State.Learners) } : null,
            partition.State.ConfigurationIndex,
            ElectionForecast.FloorOf(partition.State));
    }

    private static Member[] MembersOf(ImmutableArray<ReplicaIdentity> replicas) => [.. replicas.Select(static replica => new Member(replica.Node, replica.NodeUuid))];

    /// <summary>Every replica is told where its partition is meant to be and who is preferred; whichever leads acts on it.</summary>
    private void TellPlacements(MetadataImage before, MetadataImage image)
    {
        foreach (var (id, topic) in image.TopicsById)
        {
            if (before.TopicsById.TryGetValue(id, out var old) && ReferenceEquals(old, topic)) continue;
            foreach (var partition in topic.Partitions) TellPlacement(topic, partition);
        }

        foreach (var id in before.TopicsById.Keys.Where(id => !image.TopicsById.ContainsKey(id)))
        {
            foreach (var partition in before.TopicsById[id].Partitions) _told.Remove(new RaftGroupId(id, partition.Index));
        }
    }

    private void TellPlacement(TopicImage topic, PartitionImage partition)
    {
        var group = topic.GroupOf(partition.Index);
        if (!_host.TryGet(group, out var open))
        {
            _told.Remove(group);
            return;
        }

        var wanted = new Placement(partition.Target, partition.IsMoving ? partition.Target[0].Node : partition.PreferredLeader);
        if (_told.TryGetValue(group, out var told) && told.IsSameAs(wanted)) return;
        _told[group] = wanted;
        open.SetTarget(partition.IsMoving ? [.. partition.Target.Select(static r => new Member(r.Node, r.NodeUuid))] : null);
        open.PreferLeader(wanted.Preferred);
    }

    private static bool ConfigsDiffer(MetadataImage before, MetadataImage image) =>
        !ReferenceEquals(before.TopicsById, image.TopicsById)
        || before.FormatLevel != image.FormatLevel
        || !ReferenceEquals(before.BrokerConfigs, image.BrokerConfigs)
        || !ReferenceEquals(before.DefaultBrokerConfigs, image.DefaultBrokerConfigs);

    private void ConfigureHost(MetadataImage image)
    {
        var broker = _configs.BrokerSettings(image);
        _host.LimitCatchUp(broker.LeaderReplicationThrottledRate);
        _host.ExpireProducersAfter(TimeSpan.FromMilliseconds(broker.ProducerIdExpirationMs));
        _host.RetentionInterval = TimeSpan.FromMilliseconds(Math.Min(broker.LogRetentionCheckIntervalMs, int.MaxValue));
        _host.Cleaner.Options = CompactionConfigs.OfBroker(broker, KeyMapBytesMax);
    }

    private void ConfigurePartitions(MetadataImage image)
    {
        foreach (var partition in _host.Partitions)
        {
            if (!image.TryGetTopic(partition.Id.TopicId, out var topic)) continue;
            var settings = PartitionSettingsOf(image, topic);
            if (settings != partition.Settings) ReplicationHost.Configure(partition, settings);
        }
    }

    private PartitionSettings PartitionSettingsOf(MetadataImage image, TopicImage topic) =>
        PartitionSettingsOf(CompactionConfigs.ForQuickLoads(topic, _configs.TopicSettings(image, topic), image.FormatLevel), image.FormatLevel) with { IsInternal = topic.IsInternal };

    private static PartitionSettings PartitionSettingsOf(TopicSettings topic, int formatLevel) => new()
    {
        MinInSyncReplicas = topic.MinInsyncReplicas,
        RetentionMs = topic.RetentionMs,
        RetentionBytes = topic.RetentionBytes,
        DeletesOldSegments = topic.DropsSegmentsByRetention,
        Compaction = CompactionConfigs.OfTopic(topic, formatLevel),
        SegmentBytes = topic.SegmentBytes,
        SegmentMs = topic.SegmentMs,
        SegmentJitterMs = topic.SegmentJitterMs,
        IndexIntervalBytes = topic.IndexIntervalBytes,
        SyncsBeforeAck = topic.Durability == TopicDurability.QuorumFsync,
    };

    private readonly record struct Placement(ImmutableArray<ReplicaIdentity> Target, NodeId Preferred)
    {
        internal bool IsSameAs(Placement other) => Preferred == other.Preferred && Target.SequenceEqual(other.Target);
    }

    private void Try(TopicImage topic, int partition, Action action)
    {
        try
        {
            action();
        }
#pragma warning disable CA1031 // One partition that cannot be opened must not keep the others, or later images, from being applied.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.PartitionNotApplied(_logger, topic.Name, partition, e);
        }
    }
}

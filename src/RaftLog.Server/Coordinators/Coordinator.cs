using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// The coordinators of one kind on this broker: one shard for each partition of their topic that it has a replica of. Finds a key's
/// shard, creates the topic when it is first needed, and looks after the shards.
/// </summary>
internal class Coordinator : IDisposable
{
    /// <summary>How often shards look at what nobody announces.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    /// <summary>The first sweep comes soon: a broker that starts loads its shards before clients ask.</summary>
    private static readonly TimeSpan FirstSweep = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a client that looks for coordinators waits for their loads, rather than being sent to one that is not ready.</summary>
    private static readonly TimeSpan LoadPatience = TimeSpan.FromSeconds(1);

    private readonly CoordinatorServices _services;
    private readonly CoordinatorKind _kind;
    private readonly ConcurrentDictionary<RaftGroupId, CoordinatorShard> _shards = new();
    private readonly ITimer _sweeps;
    private int _isSweeping;
    private bool _hasToldOfGrowth;
    private bool _isStopped;

    internal Coordinator(CoordinatorServices services, CoordinatorKind kind)
    {
        (_services, _kind) = (services, kind);
        _sweeps = services.Time.CreateTimer(static self => ((Coordinator)self!).Sweep(), this, FirstSweep, SweepInterval);
    }

    /// <summary>The shards whose partition this broker leads, loaded or not.</summary>
    internal IEnumerable<CoordinatorShard> Led => _shards.Values.Where(static shard => shard.Partition.Status.IsLeader);

    /// <summary>Has a key's coordinator serve a call, or fails it at once when that is not here.</summary>
    internal void Post(string key, ShardCall call)
    {
        if (TryLocate(key, out var partition)) Post(partition, call);
        else call.Fail(ErrorCode.NotCoordinator);
    }

    /// <summary>The same for a partition, which must be one of the topic.</summary>
    internal void Post(RaftGroupId partition, ShardCall call)
    {
        if (!_isStopped && TryFindShard(partition, out var shard)) shard.Post(call);
        else call.Fail(ErrorCode.NotCoordinator);
    }

    /// <summary>The partition that a key lives in; false while the topic is not there.</summary>
    internal bool TryLocate(string key, out RaftGroupId partition)
    {
        partition = default;
        if (!_services.Cluster.Image.TryGetTopic(_kind.Topic, out var topic)) return false;
        partition = PartitionOf(topic, key);
        return true;
    }

    /// <summary>
    /// The partitions that keys live in, once the topic is there; waits for its creation as long as it takes, and a moment for what this broker
    /// loads of them.
    /// </summary>
    /// <returns>The Raft groups of the partitions, in the order asked, or why there are none.</returns>
    internal async Task<(IReadOnlyList<RaftGroupId> Partitions, ErrorCode Error)> LocateAsync(IReadOnlyCollection<string> keys)
    {
        if (!_services.Cluster.Image.TryGetTopic(_kind.Topic, out var topic))
        {
            var error = await CreateTopicAsync();
            if (error != ErrorCode.None || !_services.Cluster.Image.TryGetTopic(_kind.Topic, out topic))
                return ([], ErrorCode.CoordinatorNotAvailable);
        }

        List<RaftGroupId> partitions = [.. keys.Select(key => PartitionOf(topic, key))];
        await WaitForLoadsAsync(partitions.Distinct());
        return (partitions, ErrorCode.None);
    }

    /// <summary>Has every shard look at its timers now; completes when what was due is done.</summary>
    internal Task SweepAsync()
    {
        foreach (var shard in _shards.Values) shard.Sweep();
        return Task.WhenAll(_shards.Values.Select(static shard => shard.ServiceAsync()));
    }

    /// <summary>Answers all requests that wait, and refuses new ones.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _sweeps.Dispose();
        foreach (var shard in _shards.Values) shard.Detach();
    }

    /// <summary>Called at each sweep, before the shards are; never by two threads at once.</summary>
    protected virtual void Sweeping(MetadataImage image)
    {
        // For what concerns all shards alike.
    }

    private static RaftGroupId PartitionOf(TopicImage topic, string key) => topic.GroupOf(KeyPartitioner.PartitionOf(key, topic.Partitions.Length));

    /// <summary>A load is a matter of milliseconds; clients' administrative requests do not all come again after one refusal.</summary>
    private async Task WaitForLoadsAsync(IEnumerable<RaftGroupId> partitions)
    {
        var loads = new List<Task>();
        foreach (var id in partitions)
        {
            if (!_isStopped && TryFindShard(id, out var shard) && shard.State != ShardState.Active) loads.Add(shard.ServiceAsync());
        }

        if (loads.Count == 0) return;
        try
        {
            await Task.WhenAll(loads).WaitAsync(LoadPatience, _services.Time);
        }
        catch (TimeoutException)
        {
            // They are told COORDINATOR_LOAD_IN_PROGRESS then.
        }
    }

    private bool TryFindShard(RaftGroupId id, [NotNullWhen(true)] out CoordinatorShard? shard)
    {
        if (_shards.TryGetValue(id, out shard)) return true;
        if (!_services.Partitions.TryGet(id, out var partition)) return false;
        var made = new CoordinatorShard(_services, _kind, partition);
        shard = _shards.GetOrAdd(id, made);
        if (ReferenceEquals(shard, made)) shard.Attach();
        return true;
    }

    private void Sweep()
    {
        // A sweep that takes longer than the interval is not joined by another.
        if (_isStopped || Interlocked.Exchange(ref _isSweeping, 1) != 0) return;
        try
        {
            var image = _services.Cluster.Image;
            if (image.TryGetTopic(_kind.Topic, out var topic)) AttachAll(topic);
            if (topic is not null) TellOfGrowth(image);
            Sweeping(image);
            foreach (var shard in _shards.Values) shard.Sweep();
        }
        finally
        {
            Volatile.Write(ref _isSweeping, 0);
        }
    }

    private void TellOfGrowth(MetadataImage image)
    {
        if (_hasToldOfGrowth || image.FormatLevel >= ClusterFeatures.CompactionLevel) return;
        var behind = image.Brokers.Values.Where(broker => broker.Id != _services.Cluster.SelfId && broker.FormatLevelMax < ClusterFeatures.CompactionLevel);
        var brokers = string.Join(", ", behind.Select(static broker => broker.Id));
        _hasToldOfGrowth = brokers.Length > 0;
        if (_hasToldOfGrowth) Log.NotCompacted(_services.Logger, _kind.Topic, ClusterFeatures.CompactionLevel, brokers);
    }

    private void AttachAll(TopicImage topic)
    {
        foreach (var partition in topic.Partitions) TryFindShard(topic.GroupOf(partition.Index), out _);
        foreach (var (id, shard) in _shards)
        {
            // A replica that was closed, and perhaps opened again: the shard of the old one is of no use.
            if (_services.Partitions.TryGet(id, out var present) && ReferenceEquals(present, shard.Partition)) continue;
            if (_shards.TryRemove(id, out _)) shard.Detach();
        }
    }

    private async Task<ErrorCode> CreateTopicAsync()
    {
        try
        {
            var result = await _services.Cluster.CreateInternalTopicAsync(_kind.Topic, CancellationToken.None);
            if (result.Error != ErrorCode.None) Log.TopicNotCreated(_services.Logger, _kind.Subject, _kind.Topic, result.Message ?? result.Error.ToString());
            return result.Error;
        }
        catch (MetadataUnavailableException e)
        {
            Log.TopicNotCreated(_services.Logger, _kind.Subject, _kind.Topic, e.Message);
            return e.Error;
        }
    }
}

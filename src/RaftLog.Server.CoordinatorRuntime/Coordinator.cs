using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// This broker's group or transaction coordinators: one shard per local replica of the internal topic. Routes keys to
/// shards, creates the topic on first use, and manages the shards' lifecycle.
/// </summary>
internal class Coordinator : IDisposable
{
    /// <summary>The interval at which shards poll for work that no event triggers.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The first sweep runs early, so that a starting broker loads its shards before client requests arrive.
    /// </summary>
    private static readonly TimeSpan FirstSweep = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The maximum time FindCoordinator waits for shards to load, to avoid directing a client to a coordinator that is
    /// not ready.
    /// </summary>
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(1);

    private readonly CoordinatorServices _services;
    private readonly CoordinatorKind _kind;
    private readonly ConcurrentDictionary<RaftGroupId, CoordinatorShard> _shards = new();
    private readonly ITimer _sweeps;
    private int _isSweeping;
    private bool _isStopped;

    internal Coordinator(CoordinatorServices services, CoordinatorKind kind)
    {
        (_services, _kind) = (services, kind);
        _sweeps = services.Time.CreateTimer(
            static self => ((Coordinator)self!).Sweep(),
            this,
            FirstSweep,
            SweepInterval
        );
    }

    /// <summary>The shards whose partition this broker leads, loaded or not, even before the first sweep.</summary>
    internal IEnumerable<CoordinatorShard> LeaderShards
    {
        get
        {
            if (!_isStopped && _services.Cluster.Image.TryGetTopic(_kind.Topic, out var topic))
                AttachAll(topic);
            return _shards.Values.Where(static shard => shard.Partition.Status.IsLeader);
        }
    }

    /// <summary>
    /// Posts a call to the key's shard. Fails it with NOT_COORDINATOR if the shard is not on this broker.
    /// </summary>
    internal void Post(string key, ShardCall call)
    {
        if (TryLocate(key, out var partition))
            Post(partition, call);
        else
            call.Fail(ErrorCode.NotCoordinator);
    }

    /// <summary>Posts a call to the shard of a partition of the internal topic.</summary>
    internal void Post(RaftGroupId partition, ShardCall call)
    {
        if (!_isStopped && TryFindShard(partition, out var shard))
            shard.Post(call);
        else
            call.Fail(ErrorCode.NotCoordinator);
    }

    /// <summary>Finds the partition for a key. Returns false if the internal topic does not exist yet.</summary>
    internal bool TryLocate(string key, out RaftGroupId partition)
    {
        partition = default;
        if (!_services.Cluster.Image.TryGetTopic(_kind.Topic, out var topic))
            return false;
        partition = PartitionOf(topic, key);
        return true;
    }

    /// <summary>
    /// Finds the partitions for keys. Waits without a timeout for the internal topic to be created, then briefly for
    /// local shards to load.
    /// </summary>
    /// <returns>The partitions' Raft groups in key order, or an error.</returns>
    internal async Task<(IReadOnlyList<RaftGroupId> Partitions, ErrorCode Error)> LocateAsync(
        IReadOnlyCollection<string> keys
    )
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

    /// <summary>Sweeps every shard once it has loaded. Completes when the due timers have fired.</summary>
    internal async Task SweepAsync()
    {
        await Task.WhenAll(LeaderShards.Select(static shard => shard.WaitForLoadAsync()));
        foreach (var shard in _shards.Values)
            shard.Sweep();
        await Task.WhenAll(_shards.Values.Select(static shard => shard.WaitForLoadAsync()));
    }

    /// <summary>Fails all pending requests and rejects new ones.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _sweeps.Dispose();
        foreach (var shard in _shards.Values)
            shard.Detach();
    }

    private static RaftGroupId PartitionOf(TopicImage topic, string key) =>
        topic.GroupOf(KeyPartitioner.PartitionOf(key, topic.Partitions.Length));

    /// <summary>
    /// Waits for shards to load. Loading takes milliseconds, and not all admin clients retry after an error.
    /// </summary>
    private async Task WaitForLoadsAsync(IEnumerable<RaftGroupId> partitions)
    {
        var loads = new List<Task>();
        foreach (var id in partitions)
        {
            if (!_isStopped && TryFindShard(id, out var shard) && shard.State != ShardState.Active)
                loads.Add(shard.WaitForLoadAsync());
        }

        if (loads.Count == 0)
            return;
        try
        {
            await Task.WhenAll(loads).WaitAsync(LoadTimeout, _services.Time);
        }
        catch (TimeoutException)
        {
            // Clients will get COORDINATOR_LOAD_IN_PROGRESS.
        }
    }

    private bool TryFindShard(RaftGroupId id, [NotNullWhen(true)] out CoordinatorShard? shard)
    {
        if (_shards.TryGetValue(id, out shard))
            return true;
        if (!_services.Partitions.TryGet(id, out var partition))
            return false;
        var made = new CoordinatorShard(_services, _kind, partition);
        shard = _shards.GetOrAdd(id, made);
        if (ReferenceEquals(shard, made))
            shard.Attach();
        return true;
    }

    private void Sweep()
    {
        // Skip this sweep if the previous one is still running.
        if (_isStopped || Interlocked.Exchange(ref _isSweeping, 1) != 0)
            return;
        try
        {
            if (_services.Cluster.Image.TryGetTopic(_kind.Topic, out var topic))
                AttachAll(topic);
            foreach (var shard in _shards.Values)
                shard.Sweep();
        }
        finally
        {
            Volatile.Write(ref _isSweeping, 0);
        }
    }

    private void AttachAll(TopicImage topic)
    {
        foreach (var (id, shard) in _shards)
        {
            // Remove a shard whose replica was closed. A reopened replica needs a new shard.
            if (_services.Partitions.TryGet(id, out var present) && ReferenceEquals(present, shard.Partition))
                continue;
            if (_shards.TryRemove(KeyValuePair.Create(id, shard)))
                shard.Detach();
        }

        foreach (var partition in topic.Partitions)
            TryFindShard(topic.GroupOf(partition.Index), out _);
    }

    private async Task<ErrorCode> CreateTopicAsync()
    {
        try
        {
            var result = await _services.Cluster.CreateInternalTopicAsync(_kind.Topic, CancellationToken.None);
            if (result.Error != ErrorCode.None)
                Log.TopicNotCreated(
                    _services.Logger,
                    _kind.Subject,
                    _kind.Topic,
                    result.Message ?? result.Error.ToString()
                );
            return result.Error;
        }
        catch (MetadataUnavailableException e)
        {
            Log.TopicNotCreated(_services.Logger, _kind.Subject, _kind.Topic, e.Message);
            return e.Error;
        }
    }
}

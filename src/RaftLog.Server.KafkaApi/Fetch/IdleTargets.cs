using RaftLog.Replication.Partitions;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// The partitions of a fetch session that the client has read to the end. Fetches skip them until they change, so an
/// incremental fetch costs only its changed partitions. Thread-safe.
/// </summary>
internal sealed class IdleTargets : IPartitionWatcher
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Partition, FetchTarget> _idle = [];
    private readonly List<FetchTarget> _woken = [];
    private IPartitionWatcher? _fetch;
    private bool _isClosed;

    /// <summary>Sets the running fetch, which is notified when a target wakes.</summary>
    internal void SetFetch(IPartitionWatcher? fetch)
    {
        lock (_gate)
            _fetch = fetch;
    }

    /// <summary>Takes over a target if it is caught up. <see cref="TakeWoken"/> returns it later.</summary>
    internal bool TryAdd(FetchTarget target)
    {
        if (target is not { IsCaughtUp: true, Partition: { } partition })
            return false;
        lock (_gate)
        {
            if (_isClosed || !_idle.TryAdd(partition, target))
                return false;
            partition.Watch(this);

            // The partition may have changed since the last fetch read it.
            if (partition.Status != target.Status)
                Wake(partition);
            return true;
        }
    }

    /// <summary>Ends the idle state of a partition, if it has one.</summary>
    internal void Wake(Partition? partition)
    {
        lock (_gate)
        {
            if (partition is null || !_idle.Remove(partition, out var target))
                return;
            partition.Unwatch(this);
            _woken.Add(target);
        }
    }

    internal void WakeAll()
    {
        lock (_gate)
        {
            foreach (var partition in _idle.Keys)
                Wake(partition);
        }
    }

    /// <summary>Stops watching all partitions, because the session has ended.</summary>
    internal void Close()
    {
        lock (_gate)
            _isClosed = true;
        WakeAll();
    }

    internal FetchTarget[] TakeWoken()
    {
        lock (_gate)
        {
            var woken = _woken.ToArray();
            _woken.Clear();
            return woken;
        }
    }

    public void PartitionChanged(Partition partition, bool isOnlyWatcher)
    {
        Wake(partition);
        Volatile.Read(ref _fetch)?.PartitionChanged(partition, isOnlyWatcher);
    }
}

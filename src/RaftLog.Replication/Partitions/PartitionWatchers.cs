using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>The long polls that wait for a partition to change. Thread-safe.</summary>
internal sealed class PartitionWatchers
{
    private readonly Lock _gate = new();
    private readonly HashSet<IPartitionWatcher> _watchers = [];

    internal void Add(IPartitionWatcher watcher)
    {
        lock (_gate)
            _watchers.Add(watcher);
    }

    internal void Remove(IPartitionWatcher watcher)
    {
        lock (_gate)
            _watchers.Remove(watcher);
    }

    /// <summary>Returns the notification of the current watchers, or null. Call after publishing the status.</summary>
    internal IDeferred? NotificationOf(Partition partition)
    {
        // The lock ensures that a watcher added concurrently is either notified or sees the new status.
        IPartitionWatcher[] watchers;
        lock (_gate)
        {
            if (_watchers.Count == 0)
                return null;
            _watchers.CopyTo(watchers = new IPartitionWatcher[_watchers.Count]);
        }

        return new ChangeNotification(partition, watchers);
    }

    private sealed class ChangeNotification(Partition partition, IPartitionWatcher[] watchers) : IDeferred
    {
        public void Deliver()
        {
            foreach (var watcher in watchers)
                watcher.PartitionChanged(partition, watchers.Length == 1);
        }
    }
}

namespace RaftLog.Replication.Partitions;

/// <summary>A long poll that waits for a partition to change.</summary>
public interface IPartitionWatcher
{
    /// <summary>
    /// Reports that the high watermark rose, leadership changed, the log start moved or the partition closed. Called
    /// outside the group's pump; must not block. May be called once more after <see cref="Partition.Unwatch"/> if a
    /// change happens concurrently with that call.
    /// </summary>
    /// <param name="partition">The partition that changed.</param>
    /// <param name="isOnlyWatcher">
    /// True for the only watcher, which may do a few microseconds of work inline to avoid a costlier thread wake-up.
    /// </param>
    void PartitionChanged(Partition partition, bool isOnlyWatcher);
}

namespace RaftLog.Replication.Writing;

/// <summary>
/// A batch's latency breakdown within its partition. The disk write and replication overlap, so only the followers'
/// additional time is counted.
/// </summary>
/// <param name="Queue">The time from arrival to append.</param>
/// <param name="Disk">
/// The time from append until the leader could acknowledge locally. Zero if the batch does not wait for a commit.
/// </param>
/// <param name="Followers">The remaining time until the commit.</param>
public readonly record struct ProduceTimes(TimeSpan Queue, TimeSpan Disk, TimeSpan Followers)
{
    /// <summary>The total latency.</summary>
    public TimeSpan Total => Queue + Disk + Followers;
}

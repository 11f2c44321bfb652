namespace RaftLog.Replication.Partitions;

/// <summary>Where a batch's time went in its partition. Disk and followers work at once, so the followers count for what they take longer.</summary>
/// <param name="Queue">From its arrival to its append.</param>
/// <param name="Disk">From then on, until the leader's own copy counted. Zero for a batch that waits for no commit.</param>
/// <param name="Followers">From then on, until it was committed.</param>
public readonly record struct ProduceTimes(TimeSpan Queue, TimeSpan Disk, TimeSpan Followers)
{
    /// <summary>All of it.</summary>
    public TimeSpan Total => Queue + Disk + Followers;
}

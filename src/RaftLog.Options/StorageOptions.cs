namespace RaftLog.Server.Configuration;

/// <summary>The <c>storage</c> section.</summary>
public sealed class StorageOptions
{
    /// <summary>
    /// The free disk space in bytes below which produce requests are rejected with a retriable error. It is capped at 5
    /// % of the filesystem, so that small disks work.
    /// </summary>
    public long MinFreeDisk { get; set; } = 1L << 30;

    /// <summary>
    /// The time that a write may wait before the disk counts as slow. A broker whose disk is much slower than most
    /// others then transfers its leaderships. Zero disables the check.
    /// </summary>
    public TimeSpan SlowDiskThreshold { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Whether the broker keeps the disk's queue short, so that small writes do not wait behind the backlogs of busy
    /// partitions. It costs some peak throughput.
    /// </summary>
    public bool FairSyncs { get; set; } = true;

    /// <summary>
    /// The work that busy partitions may queue at the disk with <see cref="FairSyncs"/>. A shorter time lowers both the
    /// latency of other partitions and the peak throughput.
    /// </summary>
    public TimeSpan FairSyncDelay { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The bytes per second that the background scrub may read to check the stored segments; 0 disables the scrub.
    /// </summary>
    public long ScrubRate { get; set; } = 8 << 20;

    /// <summary>The longest pause between two passes of the background scrub.</summary>
    public TimeSpan ScrubInterval { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// The size in bytes of the write-ahead log that small appends of all partitions share; 0 disables it. If null, the
    /// broker sizes it by the volume and creates it on demand.
    /// </summary>
    public long? WalSize { get; set; }

    /// <summary>
    /// Whether the write-ahead log, the large appends of followers and the scrub bypass the page cache, where Linux
    /// supports it.
    /// </summary>
    public bool DirectIo { get; set; } = true;

    /// <summary>The number of threads that write and fsync logs. If null, it follows the number of CPUs.</summary>
    public int? FlushThreads { get; set; }

    /// <summary>The number of threads that read and delete segments. If null, it follows the number of CPUs.</summary>
    public int? ReadThreads { get; set; }
}

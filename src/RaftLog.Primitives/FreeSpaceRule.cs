namespace RaftLog.Primitives;

/// <summary>
/// The thresholds of free disk space (ADR 0042). Each kind of write stops at a multiple of one minimum, so that the
/// writes that free space are the last to stop.
/// </summary>
/// <param name="MinimumBytes">The free space below which a disk is full.</param>
public readonly record struct FreeSpaceRule(long MinimumBytes)
{
    /// <summary>The default of <c>storage.minFreeDisk</c>.</summary>
    public const long DefaultMinFreeDisk = 1L << 30;

    /// <summary>The free percentage below which health and the alerts warn.</summary>
    public const int FillingPercent = 15;

    /// <summary>The free percentage below which tiered partitions evict every uploaded segment.</summary>
    public const int EvictionPercent = 10;

    /// <summary>The free percentage below which the health check fails. No minimum is larger.</summary>
    public const int NearlyFullPercent = 5;

    /// <summary>The disk usage up to which a broker receives replicas for the sake of balance.</summary>
    public const double BalancingUsageMax = 0.75;

    /// <summary>The disk usage above which a broker gives up replicas, whatever the replica counts.</summary>
    public const double HighUsage = 0.8;

    /// <summary>The disk usage up to which a broker receives a replica that a partition lacks.</summary>
    public const double RepairUsageMax = 0.9;

    /// <summary>Caps <c>min.cleanable.dirty.ratio</c> while a replica's disk is low or full.</summary>
    public const double DirtyRatioMax = 0.1;

    /// <summary>The minimum for inodes, which lets about 250 logs roll.</summary>
    private const long InodesMin = 1024;

    /// <summary>The free space below which new replicas are neither planned nor copied.</summary>
    public long LowBytes => 2 * MinimumBytes;

    /// <summary>The free space at which a full disk accepts records again. The gap prevents flapping.</summary>
    public long ResumeBytes => MinimumBytes + (MinimumBytes / 4);

    /// <summary>
    /// The free space below which dead letters and lagging replicas stop too. The rest is for uncommitted records,
    /// offset commits, the metadata and trims.
    /// </summary>
    public long CriticalBytes => MinimumBytes / 2;

    /// <summary>The free space below which stalled writes are not retried, and no large rewrite grows.</summary>
    public long ExhaustedBytes => MinimumBytes / 4;

    /// <summary>Caps <c>storage.minFreeDisk</c> at 5 % of the volume, so that small volumes stay usable.</summary>
    public static FreeSpaceRule For(long minFreeDisk, long volumeBytes) =>
        new(Math.Min(minFreeDisk, volumeBytes / (100 / NearlyFullPercent)));

    /// <summary>
    /// Returns the largest segment of a compacted log, so that its rewrite fits below the default minimum.
    /// </summary>
    public static long CompactedSegmentBytesMax(long volumeBytes) =>
        For(DefaultMinFreeDisk, volumeBytes).MinimumBytes / 4;

    /// <summary>The WAL is an optimization, so it never takes the last free space.</summary>
    public static bool HasRoomForWal(long freeBytes, long walBytes) => freeBytes >= 8 * walBytes;

    /// <summary>Returns the free percentage of bytes or inodes, rounded down; 100 if the total is unknown.</summary>
    public static int FreePercent(long? free, long? total) =>
        free is { } known && total > 0 ? (int)(100.0 * known / total.Value) : 100;

    /// <summary>Returns the same rule for a volume's inodes.</summary>
    public FreeSpaceRule ForInodes(long totalInodes) => For(MinimumBytes > 0 ? InodesMin : 0, totalInodes);

    /// <summary>Classifies a disk by its free space, and by whether it was full at the last measurement.</summary>
    public SpaceLevel LevelOf(long freeBytes, bool wasFull) =>
        freeBytes < (wasFull ? ResumeBytes : MinimumBytes) ? SpaceLevel.Full
        : freeBytes < LowBytes ? SpaceLevel.Low
        : SpaceLevel.Sufficient;

    /// <summary>Returns the bytes that new replicas may take.</summary>
    public long RoomForReplicas(long freeBytes) => Math.Max(0, freeBytes - LowBytes);
}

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

    /// <summary>The free space below which new replicas are neither planned nor copied.</summary>
    public long LowBytes => 2 * MinimumBytes;

    /// <summary>The free space at which a full disk accepts records again. The gap prevents flapping.</summary>
    public long ResumeBytes => MinimumBytes + (MinimumBytes / 4);

    /// <summary>
    /// The free space below which dead letters and lagging replicas stop too. The rest is for uncommitted records,
    /// offset commits, the metadata and trims.
    /// </summary>
    public long CriticalBytes => MinimumBytes / 2;

    /// <summary>Caps <c>storage.minFreeDisk</c> at 5 % of the volume, so that small volumes stay usable.</summary>
    public static FreeSpaceRule For(long minFreeDisk, long volumeBytes) => new(Math.Min(minFreeDisk, volumeBytes / 20));

    /// <summary>Classifies a disk by its free space, and by whether it was full at the last measurement.</summary>
    public SpaceLevel LevelOf(long freeBytes, bool wasFull) =>
        freeBytes < (wasFull ? ResumeBytes : MinimumBytes) ? SpaceLevel.Full
        : freeBytes < LowBytes ? SpaceLevel.Low
        : SpaceLevel.Sufficient;

    /// <summary>Returns the bytes that new replicas may take.</summary>
    public long RoomForReplicas(long freeBytes) => Math.Max(0, freeBytes - LowBytes);
}

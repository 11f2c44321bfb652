namespace RaftLog.Replication.Tiering;

/// <summary>The sizes and intervals of a broker's tiered storage.</summary>
public sealed record RemoteStorageOptions
{
    /// <summary>The longest time until a committed record is part of the backup.</summary>
    public TimeSpan UploadInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The shortest time for which an object stays after the backup has stopped referring to it.</summary>
    public TimeSpan DeleteDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The longest time without progress of a small request. Large ones and listings get a multiple.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The size at which an object is full.</summary>
    public int ObjectBytes { get; init; } = 16 << 20;

    /// <summary>The number of objects that are built or uploaded at a time, each in its own buffer.</summary>
    public int ConcurrentUploads { get; init; } = 2;

    /// <summary>The size of a ranged read.</summary>
    public int BlockBytes { get; init; } = 1 << 20;

    /// <summary>The memory for blocks, footers and pages.</summary>
    public long CacheBytes { get; init; } = 64 << 20;

    /// <summary>The number of catalog rows in a page.</summary>
    public int PageRows { get; init; } = 32;

    /// <summary>
    /// The time between sweeps of an idle partition, and until a deleted topic's objects are deleted.
    /// </summary>
    public TimeSpan LongDelay => DeleteDelay * 24;

    /// <summary>The highest age of the histories by which a broker deletes an object.</summary>
    public TimeSpan DeleteLease => TimeSpan.FromTicks(Math.Min(DeleteDelay.Ticks / 8, 30 * TimeSpan.TicksPerSecond));
}

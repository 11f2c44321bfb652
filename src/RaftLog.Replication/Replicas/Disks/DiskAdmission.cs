using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>
/// Applies the <see cref="FreeSpaceRule"/> to this broker's disk. Between two measurements it subtracts the bytes that
/// replicas append, so that a burst cannot pass a threshold unnoticed. Thread-safe.
/// </summary>
internal sealed class DiskAdmission(DiskReserve reserve, long unwrittenBytesMax)
{
    private const long Unknown = long.MaxValue;

    private volatile Measurement _last = new(default, IsFull: false, IsKnown: false);
    private long _freeBytes = Unknown;
    private int _stalledLogs;

    /// <summary>Bytes that all replicas have appended and not yet written.</summary>
    internal SharedBacklog Unwritten { get; } = new(() => unwrittenBytesMax);

    /// <summary>The disk also counts as full after a write has failed despite free space, as with a quota.</summary>
    internal SpaceLevel Level =>
        reserve.IsInUse || Volatile.Read(ref _stalledLogs) > 0
            ? SpaceLevel.Full
            : (SpaceLevel)Math.Max((byte)_last.Rule.LevelOf(FreeBytes, _last.IsFull), (byte)_last.InodeLevel);

    internal bool LacksInodes => _last.InodeLevel == SpaceLevel.Full;

    internal bool IsFull => Level == SpaceLevel.Full;

    /// <summary>True while dead letters and lagging replicas may still write.</summary>
    internal bool IsAboveCritical => !reserve.IsInUse && FreeBytes >= _last.Rule.CriticalBytes;

    internal long BytesAboveCritical => Math.Max(0, FreeBytes - _last.Rule.CriticalBytes);

    internal long RoomForReplicas =>
        IsFull || _last.InodeLevel != SpaceLevel.Sufficient ? 0
        : _last.IsKnown ? _last.Rule.RoomForReplicas(FreeBytes)
        : Unknown;

    internal long MinimumBytes => _last.Rule.MinimumBytes;

    /// <summary>The free space once all appended bytes are written.</summary>
    internal long FreeBytes => Volatile.Read(ref _freeBytes);

    /// <summary>Records a measurement. One thread at a time.</summary>
    internal void Measured(DiskSpace space, FreeSpaceRule rule)
    {
        Volatile.Write(ref _freeBytes, space.IsKnown ? space.Free - Unwritten.Bytes : Unknown);
        _last = new(rule, rule.LevelOf(space.Free, _last.IsFull) == SpaceLevel.Full, space.IsKnown)
        {
            InodeLevel = space.Inodes is var (free, total) ? rule.ForInodes(total).LevelOf(free, LacksInodes) : default,
        };
    }

    internal void UseSpace(long bytes) => Interlocked.Add(ref _freeBytes, -bytes);

    /// <summary>Counts the logs whose writes have failed with <see cref="DiskFailure.Full"/>.</summary>
    internal void CountStalledLog(int change) => Interlocked.Add(ref _stalledLogs, change);

    /// <summary>True if the disk reserve can cover a command and the unwritten bytes before it.</summary>
    internal bool ReserveCovers(long bytes) => reserve.CanRelease(bytes, ReservePriority.Command);

    private sealed record Measurement(FreeSpaceRule Rule, bool IsFull, bool IsKnown)
    {
        internal SpaceLevel InodeLevel { get; init; }
    }
}

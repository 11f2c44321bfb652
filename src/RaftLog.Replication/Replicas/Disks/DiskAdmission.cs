using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>Decides from free space and unwritten bytes which writes a broker accepts. Thread-safe.</summary>
internal sealed class DiskAdmission(DiskReserve reserve, long unwrittenBytesMax)
{
    private volatile bool _rejectsWrites;
    private long _headroom = long.MaxValue;
    private long _freeBytesMin;

    /// <summary>Bytes that all replicas have appended and not yet written.</summary>
    internal SharedBacklog Unwritten { get; } = new(unwrittenBytesMax);

    /// <summary>
    /// True while free disk space is below the minimum, so that produces are rejected before the disk is full.
    /// </summary>
    internal bool RejectsWrites
    {
        get => _rejectsWrites;
        set => _rejectsWrites = value;
    }

    /// <summary>True when the disk was too full for records at the last poll, or has filled up since.</summary>
    internal bool IsOutOfSpace => RejectsWrites || Volatile.Read(ref _headroom) < 0 || reserve.IsInUse;

    /// <summary>Sets the free space that records may use until the next poll, and the minimum beyond it.</summary>
    internal void SetHeadroom(long bytes, long freeBytesMin)
    {
        Volatile.Write(ref _freeBytesMin, freeBytesMin);
        Volatile.Write(ref _headroom, bytes - Unwritten.Bytes);
    }

    /// <summary>Dead letters may use half of the minimum free space. The rest is for commits and trims.</summary>
    internal bool HasSpaceForDeadLetters(long bytes) =>
        !reserve.IsInUse && Volatile.Read(ref _headroom) >= bytes - (Volatile.Read(ref _freeBytesMin) / 2);

    internal void UseSpace(long bytes) => Interlocked.Add(ref _headroom, -bytes);

    /// <summary>True if the disk reserve can cover a command and the unwritten bytes before it.</summary>
    internal bool ReserveCovers(long bytes) => reserve.CanRelease(bytes, ReservePriority.Command);
}

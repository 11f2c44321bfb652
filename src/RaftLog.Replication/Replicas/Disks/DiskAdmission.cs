using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>Decides from free space and unwritten bytes which writes a broker accepts. Thread-safe.</summary>
internal sealed class DiskAdmission(DiskReserve reserve, long unwrittenBytesMax)
{
    private volatile bool _rejectsWrites;
    private long _headroom = long.MaxValue;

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

    /// <summary>Sets the free space that records may use until the next poll.</summary>
    internal void SetHeadroom(long bytes) => Volatile.Write(ref _headroom, bytes - Unwritten.Bytes);

    internal void UseSpace(long bytes) => Interlocked.Add(ref _headroom, -bytes);

    /// <summary>True if the disk reserve can cover a command and the unwritten bytes before it.</summary>
    internal bool ReserveCovers(long bytes) => reserve.CanRelease(bytes, ReservePriority.Command);
}

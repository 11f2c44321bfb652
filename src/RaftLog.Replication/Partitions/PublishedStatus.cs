using System.Runtime.CompilerServices;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Publishes a <see cref="PartitionStatus"/> from one writer to any thread through a sequence lock. The writer makes
/// the version odd, writes, and makes it even again. A reader retries if the version was odd or has changed.
/// </summary>
/// <remarks>A mutable struct, so that checking the version of many partitions costs one cache miss each.</remarks>
internal struct PublishedStatus
{
    private PartitionStatus _status;
    private int _version;

    internal PublishedStatus(in PartitionStatus initial) => _status = initial;

    /// <summary>Changes whenever a status is published.</summary>
    internal int Version => Volatile.Read(ref _version);

    /// <summary>The last published status.</summary>
    internal PartitionStatus Read()
    {
        var spin = default(SpinWait);
        while (true)
        {
            var before = Volatile.Read(ref _version);
            if ((before & 1) == 0)
            {
                var copy = _status;
                Volatile.ReadBarrier();
                if (Volatile.Read(ref _version) == before)
                    return copy;
            }

            spin.SpinOnce(sleep1Threshold: -1);
        }
    }

    /// <summary>Publishes a new status; one writer at a time.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Write(in PartitionStatus status)
    {
        Volatile.Write(ref _version, _version + 1);
        Volatile.WriteBarrier();
        _status = status;
        Volatile.Write(ref _version, _version + 1);
    }
}

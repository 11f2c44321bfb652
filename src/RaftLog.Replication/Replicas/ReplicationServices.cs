using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Peers;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using RaftLog.PeerProtocol;

namespace RaftLog.Replication.Replicas;

/// <summary>What all groups of one broker share.</summary>
internal sealed class ReplicationServices(ReplicationOptions options)
{
    private volatile bool _refusesWrites;
    private volatile bool _isClockUntrusted;
    private volatile bool _isDraining;
    private long _catchUpBytesPerTick = long.MaxValue;
    private int _handovers;
    private int _moves;
    private long _diskHeadroom = long.MaxValue;

    internal required StateJournal Journal { get; init; }

    internal required IPeerTransport Transport { get; init; }

    /// <summary>See <see cref="ReplicationOptions.DrainRoundsMax"/>.</summary>
    internal int DrainRoundsMax { get; } = options.DrainRoundsMax;

    /// <summary>Where snapshots are read and written.</summary>
    internal required IIoScheduler Io { get; init; }

    internal required IRandom Random { get; init; }

    internal required TimeProvider Time { get; init; }

    /// <summary>What records grow old by.</summary>
    internal required TimeProvider Calendar { get; init; }

    internal required PayloadPool Payloads { get; init; }

    internal required ILogger Logger { get; init; }

    /// <summary>Hand-overs under way at a time at most, over all groups.</summary>
    internal int HandoversMax { get; } = options.HandoversMax;

    /// <summary>Bytes that the leaders have appended and not both committed and written.</summary>
    internal SharedBacklog Uncommitted { get; } = new(options.UncommittedBytesTotalMax);

    /// <summary>Bytes that all replicas have appended and not yet written.</summary>
    internal SharedBacklog Unwritten { get; } = new(options.UnwrittenBytesTotalMax);

    /// <summary>True when the disk was too full for records at the last poll, or has filled up since.</summary>
    internal bool IsOutOfDiskSpace => RefusesWrites || Volatile.Read(ref _diskHeadroom) < 0 || Directory.Reserve.IsInUse;

    /// <summary>Sets the free space that records may use until the next poll.</summary>
    internal void SetDiskHeadroom(long bytes) => Volatile.Write(ref _diskHeadroom, bytes - Unwritten.Bytes);

    internal void UseDiskSpace(long bytes) => Interlocked.Add(ref _diskHeadroom, -bytes);

    /// <summary>What the leaders here may send per tick to learners that are behind, all together, in bytes.</summary>
    internal long CatchUpBytesPerTick
    {
        get => Volatile.Read(ref _catchUpBytesPerTick);
        set => Volatile.Write(ref _catchUpBytesPerTick, value);
    }

    internal DeferredListPool DeferredLists { get; } = new();

    /// <summary>Who counts what happens.</summary>
    internal IReplicationObserver? Observer { get; init; }

    /// <summary>Has a damaged replica opened anew, on a thread that may block.</summary>
    internal required Action<RaftReplica, LogDamage> Refill { get; init; }

    /// <summary>Has a replica that the disk has failed opened anew, after a pause.</summary>
    internal required Action<RaftReplica> ReopenLater { get; init; }

    /// <summary>Opens a stopped replica again on the calling thread. Blocks.</summary>
    internal required Action<RaftReplica> ReopenNow { get; init; }

    internal required DataDirectory Directory { get; init; }

    /// <summary>How much snapshot state may be held to be sent.</summary>
    internal SnapshotBudget Outgoing { get; } = new(options.OutgoingSnapshotBytesMax);

    /// <summary>Which brokers live, and who sleeps.</summary>
    internal required PeerWatch Watch { get; init; }

    /// <summary>Who compacts logs.</summary>
    internal required Cleaner Cleaner { get; init; }

    /// <summary>Who gets ticks.</summary>
    internal AwakeReplicas Awake { get; } = new();

    /// <summary>What leaders have to tell the controller.</summary>
    internal ReportBook Reports { get; } = new();

    /// <summary>How far followers are behind.</summary>
    internal FollowerLags Lags { get; } = new();

    /// <summary>What was refused in the name of partitions that are not open yet.</summary>
    internal required UnopenedRefusals Unopened { get; init; }

    /// <summary>True while the disk has less room than the reserve: produces are refused before the disk is really full.</summary>
    internal bool RefusesWrites
    {
        get => _refusesWrites;
        set => _refusesWrites = value;
    }

    /// <summary>True once the broker is about to stop: leaders hand over, nobody campaigns.</summary>
    internal bool IsDraining
    {
        get => _isDraining;
        set => _isDraining = value;
    }

    /// <summary>One group's share of what learners may be sent, in bytes per tick; at least 1.</summary>
    internal long LearnerBytesPerTick => Math.Max(1, CatchUpBytesPerTick / Math.Max(1, Volatile.Read(ref _moves)));

    /// <summary>How many groups led here are being moved.</summary>
    internal int Moves => Volatile.Read(ref _moves);

    internal void CountMove(int change) => Interlocked.Add(ref _moves, change);

    /// <summary>False when too many leaders hand over already; true is to be followed by <see cref="EndHandover"/>.</summary>
    internal bool TryBeginHandover()
    {
        if (Interlocked.Increment(ref _handovers) <= HandoversMax) return true;
        Interlocked.Decrement(ref _handovers);
        return false;
    }

    internal void EndHandover() => Interlocked.Decrement(ref _handovers);

    /// <summary>False after the wall clock jumped against the monotonic one, until <see cref="ClockGuard"/> trusts it again: nothing is deleted by age.</summary>
    internal bool IsClockTrusted
    {
        get => !_isClockUntrusted;
        set => _isClockUntrusted = !value;
    }
}

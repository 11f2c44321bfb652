using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>The services and state shared by all replicas of a broker.</summary>
internal sealed class ReplicationServices(ReplicationOptions options)
{
    private volatile bool _rejectsWrites;
    private volatile bool _isClockUntrusted;
    private volatile bool _isDraining;
    private volatile int _brokerInMaintenance = NodeId.None.Value;
    private long _catchUpBytesPerTick = long.MaxValue;
    private int _handovers;
    private int _reassignments;
    private long _diskHeadroom = long.MaxValue;

    internal required StateJournal Journal { get; init; }

    internal required IPeerTransport Transport { get; init; }

    /// <summary>See <see cref="ReplicationOptions.DrainRoundsMax"/>.</summary>
    internal int DrainRoundsMax { get; } = options.DrainRoundsMax;

    /// <summary>Runs blocking I/O, such as snapshot reads and writes.</summary>
    internal required IIoScheduler Io { get; init; }

    /// <inheritdoc cref="ReplicationEnvironment.Truncations"/>
    internal required IIoScheduler Truncations { get; init; }

    internal required IRandom Random { get; init; }

    internal required TimeProvider Time { get; init; }

    /// <summary>The clock that determines record age.</summary>
    internal required TimeProvider Calendar { get; init; }

    internal required PayloadPool Payloads { get; init; }

    internal required ILogger Logger { get; init; }

    /// <summary>The maximum number of concurrent leadership transfers on this broker.</summary>
    internal int HandoversMax { get; } = options.HandoversMax;

    /// <summary>
    /// The bytes that this broker's leaders have appended and that are still uncommitted or not yet written to disk.
    /// </summary>
    internal SharedBacklog Uncommitted { get; } = new(options.UncommittedBytesTotalMax);

    /// <summary>Bytes that all replicas have appended and not yet written.</summary>
    internal SharedBacklog Unwritten { get; } = new(options.UnwrittenBytesTotalMax);

    /// <summary>True when the disk was too full for records at the last poll, or has filled up since.</summary>
    internal bool IsOutOfDiskSpace =>
        RejectsWrites || Volatile.Read(ref _diskHeadroom) < 0 || Directory.Reserve.IsInUse;

    /// <summary>Sets the free space that records may use until the next poll.</summary>
    internal void SetDiskHeadroom(long bytes) => Volatile.Write(ref _diskHeadroom, bytes - Unwritten.Bytes);

    internal void UseDiskSpace(long bytes) => Interlocked.Add(ref _diskHeadroom, -bytes);

    /// <summary>The total bytes per tick that local leaders may send to lagging learners.</summary>
    internal long CatchUpBytesPerTick
    {
        get => Volatile.Read(ref _catchUpBytesPerTick);
        set => Volatile.Write(ref _catchUpBytesPerTick, value);
    }

    /// <summary>The open logs with <c>quorum-memory</c>, which need ticks for their background fsyncs. A set.</summary>
    /// <remarks>Hashed by group, not by reference, so that the simulator enumerates it in a repeatable order.</remarks>
    internal ConcurrentDictionary<PartitionLog, bool> MemoryModeLogs { get; } =
        new(EqualityComparer<PartitionLog>.Create(ReferenceEquals, static log => log.Group.GetHashCode()));

    internal FirstElectionQueue FirstElections { get; } = new(options);

    /// <summary>Receives events for metrics.</summary>
    internal IReplicationObserver? Observer { get; init; }

    /// <summary>Schedules a corrupt replica to be reopened for a refill, on an I/O thread.</summary>
    internal required Action<RaftReplica, LogCorruption> Refill { get; init; }

    /// <summary>Schedules a replica to be reopened after a disk failure, with backoff.</summary>
    internal required Action<RaftReplica> ReopenLater { get; init; }

    /// <summary>Opens a stopped replica again on the calling thread. Blocks.</summary>
    internal required Action<RaftReplica> ReopenNow { get; init; }

    internal required DataDirectory Directory { get; init; }

    /// <summary>The memory budget for outgoing snapshots.</summary>
    internal SnapshotBudget OutgoingSnapshots { get; } = new(options.OutgoingSnapshotBytesMax);

    /// <summary>Tracks broker liveness and quiesced groups.</summary>
    internal required PeerLivenessMonitor Liveness { get; init; }

    /// <summary>Detects slow and hung disks.</summary>
    internal required DiskMonitor Disk { get; init; }

    /// <summary>The replicas that get ticks.</summary>
    internal AwakeReplicas Awake { get; } = new(options);

    /// <summary>
    /// True while free disk space is below the minimum, so that produces are rejected before the disk is full.
    /// </summary>
    internal bool RejectsWrites
    {
        get => _rejectsWrites;
        set => _rejectsWrites = value;
    }

    /// <summary>
    /// True once the broker is about to stop. Leaders transfer leadership, and replicas stop campaigning.
    /// </summary>
    internal bool IsDraining
    {
        get => _isDraining;
        set => _isDraining = value;
    }

    /// <summary>The broker in maintenance mode, which may be this broker; none by default.</summary>
    internal NodeId BrokerInMaintenance
    {
        get => new(_brokerInMaintenance);
        set => _brokerInMaintenance = value.Value;
    }

    /// <summary>One group's share of the learner bandwidth, in bytes per tick; at least 1.</summary>
    internal long LearnerBytesPerTick =>
        Math.Max(
            1,
            long.CreateSaturating((Int128)CatchUpBytesPerTick * Awake.TickStride)
                / Math.Max(1, Volatile.Read(ref _reassignments))
        );

    /// <summary>The number of locally led groups that are being reassigned.</summary>
    internal int Reassignments => Volatile.Read(ref _reassignments);

    internal void CountReassignment(int change) => Interlocked.Add(ref _reassignments, change);

    /// <summary>
    /// Returns false if too many leadership transfers are in progress. After true, the caller must call
    /// <see cref="EndHandover"/>.
    /// </summary>
    internal bool TryBeginHandover()
    {
        if (Interlocked.Increment(ref _handovers) <= HandoversMax)
            return true;
        Interlocked.Decrement(ref _handovers);
        return false;
    }

    internal void EndHandover() => Interlocked.Decrement(ref _handovers);

    /// <summary>
    /// False from a wall-clock jump until <see cref="ClockGuard"/> trusts the clock again. Age-based deletion is
    /// suspended while false.
    /// </summary>
    internal bool IsClockTrusted
    {
        get => !_isClockUntrusted;
        set => _isClockUntrusted = !value;
    }
}

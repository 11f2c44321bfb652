using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Leadership;
using RaftLog.Replication.Replicas.Snapshots;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// The objects that all replicas of a broker share. Only code that assembles a replica receives this class, and gives
/// each part the objects that it needs.
/// </summary>
internal sealed class ReplicationServices(ReplicationOptions options)
{
    internal ReplicationOptions Options => options;

    internal required DataDirectory Directory { get; init; }

    internal required StateJournal Journal { get; init; }

    internal required IPeerTransport Transport { get; init; }

    internal required IIoScheduler Io { get; init; }

    /// <summary>Runs the pump rounds that may truncate a log.</summary>
    internal required IIoScheduler Truncations { get; init; }

    internal required IRandom Random { get; init; }

    internal required TimeProvider Time { get; init; }

    /// <summary>The clock that determines record age.</summary>
    internal required TimeProvider Calendar { get; init; }

    internal required PayloadPool Payloads { get; init; }

    internal required ILogger Logger { get; init; }

    internal required IReplicationObserver? Observer { get; init; }

    internal required IReplicaReopener Reopener { get; init; }

    internal required PeerLivenessMonitor Liveness { get; init; }

    internal required DiskMonitor Disk { get; init; }

    internal required DiskAdmission Admission { get; init; }

    internal required ClusterSpace Space { get; init; }

    internal required BrokerLeadership Leadership { get; init; }

    internal MemoryModeLogs MemoryModeLogs { get; } = new();

    internal FirstElectionQueue FirstElections { get; } = new(options);

    internal SnapshotBudget OutgoingSnapshots { get; } = new(options.OutgoingSnapshotBytesMax);

    internal AwakeReplicas Awake { get; } = new(options);
}

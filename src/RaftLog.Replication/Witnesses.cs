using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;

namespace RaftLog.Replication;

/// <summary>
/// The open witnesses of this broker (ADR 0012). A witness has a directory, term and vote separate from any full
/// replica of the same partition. A broker can therefore open a witness while the full replica's files await deletion,
/// and vice versa.
/// </summary>
internal sealed class Witnesses(
    ReplicationEnvironment environment,
    ReplicationServices services,
    RollbackState rollback,
    ILogger logger
)
{
    private static readonly LogOptions SmallLog = new() { SegmentBytes = 256 << 10 };

    private readonly ConcurrentDictionary<RaftGroupId, Witness> _open = new();

    internal IEnumerable<RaftGroupId> Partitions => _open.Select(static witness => witness.Key);

    internal IEnumerable<StateMachineReplica> All => _open.Select(static witness => witness.Value.Replica);

    internal RaftReplica? Find(RaftGroupId id) =>
        _open.TryGetValue(id, out var witness) ? witness.Replica.Replica : null;

    internal bool IsSuspect(RaftGroupId id) =>
        _open.TryGetValue(id, out var witness) && witness.Replica.Status.IsSuspect;

    /// <summary>Opens a witness. Returns false if it is already open. Blocks.</summary>
    internal bool Open(RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters)
    {
        if (_open.ContainsKey(id))
            return false;
        var state = new WitnessState();
        var recovered = Recover(corruption: null, failed: null);
        var settings = ReplicaSettings.Of(environment, acksFromMemory: false);
        var replica = new StateMachineReplica(id, settings, services, recovered, state, new() { SegmentsKept = 1 });
        _open[id] = new Witness(replica, Recover);
        replica.Replica.Start();
        return true;

        RecoveredReplica Recover(LogCorruption? corruption, PartitionLog? failed) =>
            new ReplicaRecovery(environment, logger)
            {
                MarksNewAsSuspect = rollback.MayHaveLostReplicas,
                Failed = failed,
                IsWitness = true,
            }.Open(id, ReplicaFolders.OfWitness(name, id), voters, SmallLog, state, acksFromMemory: false, corruption);
    }

    /// <summary>Reopens a stopped witness. Blocks.</summary>
    internal void Reopen(RaftReplica stopped, LogCorruption? corruption)
    {
        if (!_open.TryGetValue(stopped.Id, out var witness) || witness.Replica.Replica != stopped)
            return;
        stopped.Store.Close();
        witness.Replica.Replace(
            witness.Recover(corruption, corruption is null ? stopped.Corruption.LastOpenLog : null)
        );
    }

    /// <summary>Unregisters and returns a witness, or returns null if it is not open.</summary>
    internal RaftReplica? Detach(RaftGroupId id) =>
        _open.TryRemove(id, out var witness) ? witness.Replica.Replica : null;

    /// <summary>Lists the witnesses that are not open and may still have data on disk.</summary>
    internal IReadOnlyList<RaftGroupId> ListLeftovers() =>
        [
            .. environment
                .Journal.ListReplicas()
                .Where(r =>
                    r.Key.IsForWitness && !ExcludedReplicas.IsEmptied(r.Value) && !_open.ContainsKey(r.Key.ForWitness)
                )
                .Select(static r => r.Key.ForWitness),
        ];

    private sealed record Witness(
        StateMachineReplica Replica,
        Func<LogCorruption?, PartitionLog?, RecoveredReplica> Recover
    );
}

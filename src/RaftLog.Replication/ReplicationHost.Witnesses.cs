using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <content>
/// Manages witnesses: voters without records (ADR 0012). They do not appear in the lists of partitions or full
/// replicas.
/// </content>
public sealed partial class ReplicationHost
{
    private readonly Witnesses _witnesses;

    /// <summary>The partitions for which this broker has an open witness.</summary>
    public IEnumerable<RaftGroupId> WitnessedPartitions => _witnesses.Partitions;

    internal Witnesses OpenWitnesses => _witnesses;

    /// <summary>
    /// Opens this broker's witness of a partition, creating it if the journal has no record of it. Blocks.
    /// </summary>
    /// <param name="id">Topic id and partition.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="voters">
    /// The partition's initial voters, full replicas before witnesses. The first voter campaigns.
    /// </param>
    /// <returns>False if the witness is already open or the host has stopped.</returns>
    public bool OpenWitness(RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters)
    {
        using (_replaceLock.EnterScope())
            return !_isStopped && _witnesses.Open(id, name, voters);
    }

    /// <summary>
    /// Closes a witness and deletes its log, because the leader reported a committed configuration without it. As with
    /// <see cref="DeleteExcluded"/>, its term and vote are kept, and if it rejoins it starts as a refilling replica.
    /// Blocks.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="reportedIn">The term of the leader that reported the configuration.</param>
    /// <returns>False if no witness was open or left by an earlier run.</returns>
    public bool DeleteExcludedWitness(RaftGroupId id, TopicPartition name, Term reportedIn)
    {
        using (_replaceLock.EnterScope())
        {
            if (_witnesses.Find(id) is null && !_witnesses.ListLeftovers().Contains(id))
                return false;
            _excluded.DeleteReplica(
                id.ForWitness,
                _witnesses.Detach(id),
                ReplicaFolders.OfWitness(name, id),
                reportedIn
            );
        }

        ScheduleTrashPurge();
        return true;
    }

    internal RaftReplica? FindWitness(RaftGroupId id) => _witnesses.Find(id);
}

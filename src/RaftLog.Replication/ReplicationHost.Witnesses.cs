using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <content>Witnesses: voters without records (ADR 0012). No list of partitions or copies has them.</content>
public sealed partial class ReplicationHost
{
    private readonly Witnesses _witnesses;

    /// <summary>The partitions that this broker is open as a witness of.</summary>
    public IEnumerable<RaftGroupId> WitnessedPartitions => _witnesses.Partitions;

    internal Witnesses OpenWitnesses => _witnesses;

    /// <summary>Opens this broker's witness of a partition, creating it when the journal says that there never was one. Blocks.</summary>
    /// <param name="id">Topic id and partition.</param>
    /// <param name="name">Its name.</param>
    /// <param name="voters">The voters the partition was created with, copies before witnesses: the first campaigns.</param>
    /// <returns>False when it is open already.</returns>
    public bool OpenWitness(RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters)
    {
        lock (_replaceLock) return !_isStopped && _witnesses.Open(id, name, voters);
    }

    /// <summary>
    /// Closes a witness and throws its log away, because the group's leader reported a committed configuration without it. As with
    /// <see cref="DeleteExcluded"/> its term and vote are kept: should it come back, it does not vote before a leader has filled it. Blocks.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="name">Its name.</param>
    /// <param name="reportedIn">The term of the leader that reported.</param>
    /// <returns>False when there was none, open or left by an earlier run.</returns>
    public bool DeleteExcludedWitness(RaftGroupId id, TopicPartition name, Term reportedIn)
    {
        lock (_replaceLock)
        {
            if (_witnesses.Find(id) is null && !_witnesses.ListLeftovers().Contains(id)) return false;
            _excluded.ThrowOut(id.ForWitness, _witnesses.TakeOut(id), ReplicaFolders.OfWitness(name, id), reportedIn);
        }

        PurgeTrashSoon();
        return true;
    }

    internal RaftReplica? FindWitness(RaftGroupId id) => _witnesses.Find(id);
}

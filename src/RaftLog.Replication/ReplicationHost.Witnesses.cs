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
    /// <param name="excludedAt">
    /// The index of the reported configuration; null to delete the witness regardless. A witness stores no configuration. If that leader or a later one has sent
    /// it entries beyond this index, it is a member of a configuration that is not reported yet, and it stays.
    /// </param>
    /// <returns>False when it stays, or when there was none, open or left by an earlier run.</returns>
    public bool DeleteExcludedWitness(RaftGroupId id, TopicPartition name, Term reportedIn, LogIndex? excludedAt = null)
    {
        var log = excludedAt is null ? null : FindWitness(id)?.Members.DescribeLogAsync().GetAwaiter().GetResult();
        if (log is not null && log.LastTerm >= reportedIn && log.LastIndex > excludedAt) return false;
        lock (_replaceLock)
        {
            if (_witnesses.Find(id) is null && !_witnesses.ListLeftovers().Contains(id)) return false;
            _excluded.ThrowOut(id.ForWitness, _witnesses.TakeOut(id), ReplicaFolders.OfWitness(name, id), reportedIn);
        }

        PurgeTrashSoon();
        return true;
    }

    /// <summary>Witnesses that are not open and may have left something on the disk.</summary>
    public IReadOnlyList<RaftGroupId> ListWitnessLeftovers() => _witnesses.ListLeftovers();

    /// <summary>True while this broker's witness of the partition is open.</summary>
    public bool HasWitness(RaftGroupId id) => FindWitness(id) is not null;

    /// <summary>True while this broker's witness of the partition is suspect or refilling.</summary>
    public bool IsWitnessSuspect(RaftGroupId id) => _witnesses.IsSuspect(id);

    /// <summary>Describes the partition's replica and witness, as far as they are open here. Wakes no group.</summary>
    public Task<ReplicaDescription[]> DescribeOpenAsync(RaftGroupId id) =>
        Task.WhenAll(new[] { Find(id), FindWitness(id) }.OfType<RaftReplica>().Select(static replica => replica.Members.DescribeLogAsync()));

    internal RaftReplica? FindWitness(RaftGroupId id) => _witnesses.Find(id);
}

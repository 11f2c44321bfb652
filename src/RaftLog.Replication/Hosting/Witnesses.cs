using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Recovery;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// This broker's witnesses: voters without records (ADR 0012). A witness has a directory, term and vote separate from
/// any full replica of the same partition. A broker can therefore open a witness while the full replica's files await
/// deletion, and vice versa.
/// </summary>
public sealed class Witnesses
{
    private readonly ReplicaRegistry _registry;
    private readonly ReplicaStorage _storage;
    private readonly ReplicaOpener _opener;
    private readonly Deletions _deletions;

    internal Witnesses(ReplicaRegistry registry, ReplicaStorage storage, ReplicaOpener opener, Deletions deletions) =>
        (_registry, _storage, _opener, _deletions) = (registry, storage, opener, deletions);

    /// <summary>The partitions whose witness is open.</summary>
    public IEnumerable<RaftGroupId> Partitions => _registry.Witnesses.Select(static witness => witness.Key);

    /// <summary>True while the partition's witness is open.</summary>
    public bool IsOpen(RaftGroupId id) => _registry.Witnesses.ContainsKey(id);

    /// <summary>True while the partition's witness is suspect or refilling.</summary>
    public bool IsSuspect(RaftGroupId id) => _registry.Witnesses.GetValueOrDefault(id) is { Status.IsSuspect: true };

    /// <summary>Lists the witnesses that are not open and may still have data on disk.</summary>
    public IReadOnlyList<RaftGroupId> ListLeftovers() =>
        [
            .. _storage
                .ListStored()
                .Where(key => key.IsForWitness && !IsOpen(key.ForWitness))
                .Select(static key => key.ForWitness),
        ];

    /// <summary>Opens a partition's witness, creating it if the journal has no record of it. Blocks.</summary>
    /// <param name="id">Topic id and partition.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="voters">The partition's initial voters, full replicas before witnesses.</param>
    /// <returns>False if the witness is already open or the host has stopped.</returns>
    public bool Open(RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters) =>
        _opener.OpenWitness(id, name, voters);

    /// <summary>
    /// Deletes the log of a witness that is absent from a reported configuration. Its term and vote are kept, and if it
    /// rejoins it starts as a refilling replica. The witness is kept if the reporting leader or a later leader has sent
    /// it entries after that configuration. A witness stores no configurations, but those entries show that the witness
    /// belongs to a newer configuration that has not been reported yet. Blocks.
    /// </summary>
    /// <param name="name">The partition's name.</param>
    /// <param name="reportedIn">The term of the leader that reported the configuration.</param>
    /// <param name="excludedAt">The index of the reported configuration; null to delete the witness regardless.</param>
    /// <returns>False if the witness is kept or does not exist.</returns>
    public bool DeleteExcluded(RaftGroupId id, TopicPartition name, Term reportedIn, LogIndex? excludedAt = null)
    {
        var log = excludedAt is null ? null : Find(id)?.DescribeAsync().GetAwaiter().GetResult();
        if (log is not null && log.LastTerm >= reportedIn && log.LastIndex > excludedAt)
            return false;
        using (_registry.ReplaceLock.EnterScope())
        {
            if (!IsOpen(id) && !ListLeftovers().Contains(id))
                return false;
            _registry.DetachWitness(id)?.Close(savesState: false);
            _storage.DeleteExcluded(id.ForWitness, ReplicaFolders.OfWitness(name, id), reportedIn);
        }

        _deletions.ScheduleTrashPurge();
        return true;
    }

    internal RaftReplica? Find(RaftGroupId id) => _registry.FindWitness(id);
}

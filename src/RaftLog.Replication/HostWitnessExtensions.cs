using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <summary>Queries on the witnesses of a <see cref="ReplicationHost"/>, and the deletion that depends on one.</summary>
public static class HostWitnessExtensions
{
    /// <summary>Witnesses that are not open and may have left something on the disk.</summary>
    public static IReadOnlyList<RaftGroupId> ListWitnessLeftovers(this ReplicationHost host)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.OpenWitnesses.ListLeftovers();
    }

    /// <summary>True while this broker's witness of the partition is open.</summary>
    public static bool HasWitness(this ReplicationHost host, RaftGroupId id)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.FindWitness(id) is not null;
    }

    /// <summary>True while this broker's witness of the partition is suspect or refilling.</summary>
    public static bool IsWitnessSuspect(this ReplicationHost host, RaftGroupId id)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.OpenWitnesses.IsSuspect(id);
    }

    /// <summary>Describes the partition's replica and witness, as far as they are open here. Wakes no group.</summary>
    public static Task<ReplicaDescription[]> DescribeOpenAsync(this ReplicationHost host, RaftGroupId id)
    {
        ArgumentNullException.ThrowIfNull(host);
        RaftReplica?[] open = [host.TryGet(id, out var partition) ? partition.Replica : null, host.FindWitness(id)];
        return Task.WhenAll(open.OfType<RaftReplica>().Select(static replica => replica.Members.DescribeLogAsync()));
    }

    /// <summary>
    /// Deletes a witness that a reported configuration lacks. A witness stores no configuration. If the reporting leader or a later one has sent it entries
    /// beyond the reported configuration, it is a member of one that is not reported yet, and it stays. Blocks.
    /// </summary>
    /// <param name="host">The broker.</param>
    /// <param name="id">The partition.</param>
    /// <param name="name">Its name.</param>
    /// <param name="reportedIn">The term of the leader that reported.</param>
    /// <param name="excludedAt">The index of the reported configuration; null to delete the witness regardless.</param>
    /// <returns>False when it stays, or when there was none.</returns>
    public static bool DeleteExcludedWitness(this ReplicationHost host, RaftGroupId id, TopicPartition name, Term reportedIn, LogIndex? excludedAt)
    {
        ArgumentNullException.ThrowIfNull(host);
        var log = excludedAt is null ? null : host.FindWitness(id)?.Members.DescribeLogAsync().GetAwaiter().GetResult();
        if (log is not null && log.LastTerm >= reportedIn && log.LastIndex > excludedAt) return false;
        return host.DeleteExcludedWitness(id, name, reportedIn);
    }
}

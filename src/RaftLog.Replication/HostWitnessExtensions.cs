using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <summary>Queries and conditional deletion for the witnesses of a <see cref="ReplicationHost"/>.</summary>
public static class HostWitnessExtensions
{
    /// <summary>Lists the witnesses that are not open and may still have data on disk.</summary>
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

    /// <summary>Describes the partition's local replica and witness, if open. Does not wake the group.</summary>
    public static Task<ReplicaDescription[]> DescribeOpenAsync(this ReplicationHost host, RaftGroupId id)
    {
        ArgumentNullException.ThrowIfNull(host);
        RaftReplica?[] open = [host.TryGet(id, out var partition) ? partition.Replica : null, host.FindWitness(id)];
        return Task.WhenAll(open.OfType<RaftReplica>().Select(static replica => replica.Members.DescribeLogAsync()));
    }

    /// <summary>
    /// Deletes a witness that is absent from a reported configuration. The witness is kept if the reporting leader or a
    /// later leader has sent it entries after that configuration. A witness stores no configurations, but those entries
    /// show that the witness belongs to a newer configuration that has not been reported yet. Blocks.
    /// </summary>
    /// <param name="host">The broker.</param>
    /// <param name="id">The partition.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="reportedIn">The term of the leader that reported the configuration.</param>
    /// <param name="excludedAt">The index of the reported configuration; null to delete the witness regardless.</param>
    /// <returns>False if the witness is kept or does not exist.</returns>
    public static bool DeleteExcludedWitness(
        this ReplicationHost host,
        RaftGroupId id,
        TopicPartition name,
        Term reportedIn,
        LogIndex? excludedAt
    )
    {
        ArgumentNullException.ThrowIfNull(host);
        var log = excludedAt is null ? null : host.FindWitness(id)?.Members.DescribeLogAsync().GetAwaiter().GetResult();
        if (log is not null && log.LastTerm >= reportedIn && log.LastIndex > excludedAt)
            return false;
        return host.DeleteExcludedWitness(id, name, reportedIn);
    }
}

using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>Encodes the voters of consecutive partitions as four flat lists.</summary>
internal static class VoterTable
{
    /// <summary>
    /// Flattens <paramref name="partitions"/> into the lists. Replicas are listed in order of first use.
    /// </summary>
    public static void Write(
        ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions,
        List<int> nodes,
        List<Guid> uuids,
        List<short> counts,
        List<short> voters
    )
    {
        var table = new ReplicaTable(nodes, uuids);
        foreach (var partition in partitions)
        {
            counts.Add(checked((short)partition.Length));
            foreach (var replica in partition)
                voters.Add(table.PositionOf(replica));
        }
    }

    /// <summary>Rebuilds the partitions from the lists.</summary>
    /// <exception cref="MetadataFormatException">The lists are inconsistent.</exception>
    public static ImmutableArray<ImmutableArray<ReplicaIdentity>> Read(
        List<int> nodes,
        List<Guid> uuids,
        List<short> counts,
        List<short> voters
    )
    {
        if (nodes.Count != uuids.Count || counts.Count == 0)
            throw MetadataFormatException.Inconsistent("invalid voter table");
        var table = new ReplicaTable(nodes, uuids);
        var partitions = ImmutableArray.CreateBuilder<ImmutableArray<ReplicaIdentity>>(counts.Count);
        var next = 0;
        foreach (var count in counts)
        {
            if (count <= 0 || count > voters.Count - next)
                throw MetadataFormatException.Inconsistent("invalid voter count");
            var partition = ImmutableArray.CreateBuilder<ReplicaIdentity>(count);
            for (var i = 0; i < count; i++)
                partition.Add(table.At(voters[next++]));
            partitions.Add(partition.MoveToImmutable());
        }

        return next == voters.Count
            ? partitions.MoveToImmutable()
            : throw MetadataFormatException.Inconsistent("invalid voter list");
    }
}

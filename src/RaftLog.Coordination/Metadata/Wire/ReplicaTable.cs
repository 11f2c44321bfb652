using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>
/// The distinct replicas that a record references, stored in two parallel lists of its layout. Rows refer to replicas
/// by index.
/// </summary>
internal sealed class ReplicaTable(List<int> nodes, List<Guid> uuids)
{
    private readonly Dictionary<ReplicaIdentity, short> _positions = [];

    /// <summary>Returns the replicas' indexes, adding new replicas to the table in order of first use.</summary>
    public List<short> PositionsOf(ImmutableArray<ReplicaIdentity> replicas)
    {
        var positions = new List<short>(replicas.Length);
        foreach (var replica in replicas)
            positions.Add(PositionOf(replica));
        return positions;
    }

    /// <summary>The replicas at positions read from a layout.</summary>
    /// <exception cref="MetadataFormatException">A position is outside the table.</exception>
    public ImmutableArray<ReplicaIdentity> At(List<short> positions)
    {
        var replicas = ImmutableArray.CreateBuilder<ReplicaIdentity>(positions.Count);
        foreach (var position in positions)
            replicas.Add(At(position));
        return replicas.MoveToImmutable();
    }

    /// <inheritdoc cref="At(List{short})"/>
    public ReplicaIdentity At(short position)
    {
        if (nodes.Count != uuids.Count)
            throw MetadataFormatException.Inconsistent("invalid replica table");
        if ((uint)position >= (uint)nodes.Count)
            throw MetadataFormatException.Inconsistent("invalid replica position");
        if (nodes[position] < 0)
            throw MetadataFormatException.Inconsistent("invalid replica node");
        return new(new NodeId(nodes[position]), uuids[position]);
    }

    /// <inheritdoc cref="PositionsOf"/>
    public short PositionOf(ReplicaIdentity replica)
    {
        if (_positions.TryGetValue(replica, out var position))
            return position;
        position = checked((short)nodes.Count);
        _positions.Add(replica, position);
        nodes.Add(replica.Node.Value);
        uuids.Add(replica.NodeUuid);
        return position;
    }
}

using System.Globalization;

namespace RaftLog.Primitives;

/// <summary>A broker's stable id (<c>node.id</c>), at least 0. -1 means none.</summary>
public readonly record struct NodeId(int Value)
{
    /// <summary>No node: the leader is unknown, or no vote was cast.</summary>
    public static readonly NodeId None = new(-1);

    /// <summary>True when this is <see cref="None"/>.</summary>
    public bool IsNone => Value < 0;

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

using RaftLog.Primitives;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The names of group types in the Kafka protocol.</summary>
public static class GroupTypeNames
{
    /// <summary>The name ListGroups uses.</summary>
    public static string ProtocolName(this GroupType type) =>
        type switch
        {
            GroupType.Classic => "classic",
            GroupType.Consumer => "consumer",
            GroupType.Share => "share",
            _ => throw new InvariantBrokenException($"Unknown group type {type}."),
        };
}

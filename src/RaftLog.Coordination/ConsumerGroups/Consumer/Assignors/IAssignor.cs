namespace RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

/// <summary>Assigns each partition to exactly one member that subscribes to its topic. Deterministic.</summary>
internal interface IAssignor
{
    /// <summary>The name by which members select the assignor.</summary>
    string Name { get; }

    /// <summary>Returns each member's target assignment, in the order of the input members.</summary>
    IReadOnlyList<PartitionSet> Assign(AssignorInput input);
}

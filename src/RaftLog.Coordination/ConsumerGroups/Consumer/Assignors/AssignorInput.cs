namespace RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

/// <summary>A member as assignors see it.</summary>
/// <param name="Id">The member id.</param>
/// <param name="InstanceId">The instance id; null for a dynamic member.</param>
/// <param name="Topics">The subscribed topics that exist; sorted and distinct.</param>
/// <param name="CurrentAssignment">The member's previous target assignment.</param>
internal sealed record AssignorMember(
    string Id,
    string? InstanceId,
    IReadOnlyList<Guid> Topics,
    PartitionSet CurrentAssignment
);

/// <summary>The members and partitions to assign.</summary>
/// <param name="Members">The members, in ordinal order of their ids.</param>
/// <param name="PartitionCounts">The partition count of each subscribed topic.</param>
internal sealed record AssignorInput(
    IReadOnlyList<AssignorMember> Members,
    IReadOnlyDictionary<Guid, int> PartitionCounts
);

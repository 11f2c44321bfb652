namespace RaftLog.Coordination.ConsumerGroups.Offsets;

/// <summary>The identity that a client claims in an offset commit.</summary>
/// <param name="Version">The version of the request.</param>
/// <param name="MemberId">Empty if the client is not a member.</param>
/// <param name="InstanceId">The instance id, if any.</param>
/// <param name="GenerationOrEpoch">The generation or member epoch; negative if the client is not a member.</param>
/// <param name="IsTransactional">True for offsets that a transaction commits.</param>
public readonly record struct OffsetCommitter(
    short Version,
    string MemberId,
    string? InstanceId,
    int GenerationOrEpoch,
    bool IsTransactional = false
);

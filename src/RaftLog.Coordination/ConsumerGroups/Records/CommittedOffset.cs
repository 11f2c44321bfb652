namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>A group's committed offset for one partition.</summary>
/// <param name="Position">The offset to resume from. Stored without validation.</param>
/// <param name="LeaderEpoch">The leader epoch of the last consumed record; -1 if not provided (KP-21).</param>
/// <param name="Metadata">The client-supplied metadata; never null.</param>
/// <param name="CommittedAtMs">The commit time, in Unix ms by the coordinator's clock.</param>
/// <param name="ExpiresAtMs">
/// An explicit expiry time, from the retention time in OffsetCommit v2-4; -1 for none.
/// </param>
/// <param name="TopicId">
/// The topic id, which distinguishes a deleted topic from a recreated one. Empty if unknown: records written by Kafka
/// before 4.1, and records with an expiry time, have no such field.
/// </param>
/// <param name="IsMirrored">True if a mirror has copied the offset, and no client has committed since.</param>
public sealed record CommittedOffset(
    long Position,
    int LeaderEpoch,
    string Metadata,
    long CommittedAtMs,
    long ExpiresAtMs = -1,
    Guid TopicId = default,
    bool IsMirrored = false
);

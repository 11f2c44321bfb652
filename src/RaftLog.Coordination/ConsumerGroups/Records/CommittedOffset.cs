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
/// before 4.1, and records with an expiry time from release 0.4, have no such field.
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
)
{
    /// <summary>The id of the branch to which the position refers (ADR 0044); empty if the topic id is.</summary>
    public Guid Branch => LaterBranch == Guid.Empty ? TopicId : LaterBranch;

    /// <summary>Empty on a topic's first branch, whose id is the topic id.</summary>
    internal Guid LaterBranch { get; init; }

    /// <summary>True while a consumer may still have a position on the previous branch.</summary>
    internal bool IsFenced { get; init; }

    /// <summary>Returns this offset on a branch.</summary>
    public CommittedOffset On(Guid topicId, Guid branch) =>
        this with
        {
            TopicId = topicId,
            LaterBranch = branch == topicId ? Guid.Empty : branch,
        };

    /// <summary>Returns this offset with its retention starting at a later time.</summary>
    internal CommittedOffset RenewedAt(long nowMs) =>
        nowMs <= CommittedAtMs
            ? this
            : this with
            {
                CommittedAtMs = nowMs,
                ExpiresAtMs = ExpiresAtMs < 0 ? -1 : Math.Max(ExpiresAtMs, ExpiresAtMs + (nowMs - CommittedAtMs)),
            };
}

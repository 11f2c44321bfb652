using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The leader's view of one member, possibly the leader itself. Used for acknowledgements, DescribeQuorum and metrics.
/// </summary>
/// <param name="Member">The replica.</param>
/// <param name="IsVoter">True if the member is a voter, in either set of a joint configuration.</param>
/// <param name="MatchIndex">The highest index known to match the leader's log.</param>
/// <param name="AckableIndex">The highest index that the member has acknowledged.</param>
/// <param name="IsActive">True if the member responded within the last election timeout.</param>
/// <param name="IsInSync">
/// True if the member responds and lags by at most <see cref="RaftOptions.InSyncTicks"/>. A member that fell out of
/// sync is in sync again once it lags by less than an election timeout. After an election, non-suspect voters get a
/// grace period of one election timeout. A witness receives few entries, so it only has to respond. This is an estimate
/// and never decides a commit.
/// </param>
/// <param name="IsReceivingSnapshot">
/// True if a snapshot is being sent because the member's next entry has been trimmed.
/// </param>
/// <param name="LostAcknowledgedTail">
/// True if the member lost entries it had acknowledged to this leader. It is suspect until refilled.
/// </param>
/// <param name="LagTicks">
/// The member's lag: it has acknowledged every entry that the leader had this many ticks ago. The value is
/// <see cref="int.MaxValue"/> if unknown.
/// </param>
/// <param name="IsSuspect">
/// True if the member reports that it may have lost acknowledged entries. Even if the member has caught up, its vote
/// does not count toward a majority until the leader clears its suspect state, so callers should not depend on this
/// member.
/// </param>
public readonly record struct PeerProgress(
    Member Member,
    bool IsVoter,
    LogIndex MatchIndex,
    LogIndex AckableIndex,
    bool IsActive,
    bool IsInSync,
    bool IsReceivingSnapshot,
    bool LostAcknowledgedTail,
    int LagTicks,
    bool IsSuspect = false
)
{
    /// <summary>True for a learner while the leader has used up <see cref="RaftNode.LearnerBytesPerTick"/>.</summary>
    public bool IsHeldBack { get; init; }

    /// <summary>
    /// True if the member's broker is down, or the member has not responded for an election timeout. Right after the
    /// leader is elected or wakes, a member may be neither <see cref="IsActive"/> nor unreachable.
    /// </summary>
    public bool IsUnreachable { get; init; }

    /// <summary>
    /// True for a voter whose disk is full, and for a learner whose disk is low on space; see
    /// <see cref="RaftNode.SpaceLevels"/>.
    /// </summary>
    public bool LacksSpace { get; init; }

    /// <summary>
    /// True when a new configuration may depend on this member: it responds, is not suspect, and is in sync if it
    /// votes.
    /// </summary>
    public bool IsHealthy => IsActive && !IsSuspect && (IsInSync || !IsVoter);

    /// <summary>True for a witness, which votes but stores no records (ADR 0012).</summary>
    public bool IsWitness => Member.IsWitness;
}

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>What a leader knows of one member, itself included: for acknowledgements, DescribeQuorum and metrics.</summary>
/// <param name="Member">The replica.</param>
/// <param name="IsVoter">Whether it votes, in either set of a joint phase.</param>
/// <param name="MatchIndex">Up to here it holds the leader's log.</param>
/// <param name="AckableIndex">Up to here it acknowledges it.</param>
/// <param name="IsActive">It answered within the last election timeout.</param>
/// <param name="IsInSync">
/// It answers, and acknowledges what the leader's log ended with at a moment within <see cref="RaftOptions.InSyncTicks"/>. One that was silent, or
/// behind by more, counts again once it is behind by less than an election timeout. A voter is given an election timeout to show that it keeps up after an
/// election; one under suspicion is not. A witness, which is sent little, only has to answer. An estimate; never decides a commit.
/// </param>
/// <param name="IsReceivingSnapshot">Its next entry is gone; a snapshot is under way to it.</param>
/// <param name="LostAcknowledgedTail">It lost entries it had acknowledged to this leader, and is suspect until it is refilled.</param>
/// <param name="LagTicks">
/// It acknowledges what the leader's log ended with that many ticks ago; <see cref="int.MaxValue"/> when no such time is known.
/// </param>
/// <param name="IsSuspect">
/// By its own account it may lack what it once acknowledged. It may have been refilled by now, but until it has been told so its vote makes no majority,
/// so nobody should come to depend on it.
/// </param>
public readonly record struct PeerProgress(
    Member Member, bool IsVoter, LogIndex MatchIndex, LogIndex AckableIndex, bool IsActive, bool IsInSync, bool IsReceivingSnapshot,
    bool LostAcknowledgedTail, int LagTicks, bool IsSuspect = false)
{
    /// <summary>True for a learner while the leader has used up <see cref="RaftNode.LearnerBytesPerTick"/>.</summary>
    public bool IsHeldBack { get; init; }

    /// <summary>
    /// True when its broker is gone, or it has not responded for an election timeout. Unlike the absence of <see cref="IsActive"/>, this is not
    /// the case just because the leader was elected or woke a moment ago.
    /// </summary>
    public bool IsUnreachable { get; init; }

    /// <summary>True when a new configuration may depend on this member: it responds, is not suspect, and is in sync if it votes.</summary>
    public bool IsHealthy => IsActive && !IsSuspect && (IsInSync || !IsVoter);

    /// <summary>True for a witness (ADR 0012): it votes, and is no copy of the log.</summary>
    public bool IsWitness => Member.IsWitness;

    /// <summary>The same as <see cref="AckableIndex"/>.</summary>
    [Obsolete("Use AckableIndex")]
    public LogIndex FlushedIndex
    {
        get => AckableIndex;
        init => AckableIndex = value;
    }
}

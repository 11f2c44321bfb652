namespace RaftLog.Raft;

// The meaning of the shared flag bits in each kind of message. No other code of the core reads or sets Urgent.
public readonly partial record struct RaftMessage
{
    /// <summary>
    /// Vote and pre-vote responses: the result. A refilling voter's grant has the <see cref="Rejected"/> bit.
    /// </summary>
    public VoteResult Vote
    {
        get =>
            (Rejected, Urgent, Suspect) switch
            {
                (true, false, _) => VoteResult.Rejected,
                (false, _, false) => VoteResult.Granted,
                (false, true, true) => VoteResult.GrantedBySuspect,
                (false, false, true) => VoteResult.GrantedUnchecked,
                (true, true, true) => VoteResult.GrantedByRefilling,
                (true, true, false) => VoteResult.GrantedByRefillingWithFloor,
            };
        init =>
            (Rejected, Urgent, Suspect) = value switch
            {
                VoteResult.Granted => (false, false, false),
                VoteResult.GrantedBySuspect => (false, true, true),
                VoteResult.GrantedUnchecked => (false, false, true),
                VoteResult.GrantedByRefilling => (true, true, true),
                VoteResult.GrantedByRefillingWithFloor => (true, true, false),
                _ => (true, false, false),
            };
    }

    /// <summary>
    /// Vote request: the leader asked for this campaign, so voters may vote despite recent leader contact (thesis
    /// §4.2.3).
    /// </summary>
    public bool IsLeadershipTransfer
    {
        get => Urgent;
        init => Urgent = value;
    }

    /// <summary>AppendEntries: the follower must respond at once, without waiting for its flush.</summary>
    public bool RequestsResponse
    {
        get => Urgent;
        init => Urgent = value;
    }

    /// <summary>Accepted AppendEntriesResponse: the sender's <see cref="RaftNode.WantsCommits"/>.</summary>
    public bool WantsCommits
    {
        get => Urgent && !Rejected;
        init => Urgent = value;
    }

    /// <summary>
    /// AppendEntriesResponse: the follower declines a leadership transfer. If none is in progress, it requests a new
    /// entry.
    /// </summary>
    public bool IsFollowerRequest
    {
        get => Urgent && Rejected;
        init => (Urgent, Rejected) = (value, Rejected || value);
    }

    /// <summary>Rejected RepairResponse: the sender may be able to supply the entries later.</summary>
    public bool IsTemporaryRejection
    {
        get => Urgent;
        init => Urgent = value;
    }

    /// <summary>RepairResponse: the sender has trimmed the requested entries.</summary>
    public bool IsTrimmed
    {
        get => SnapshotDone;
        init => SnapshotDone = value;
    }
}

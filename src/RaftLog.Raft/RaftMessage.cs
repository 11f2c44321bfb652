using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// A message between two replicas of a group. <see cref="Kind"/> determines which fields are used; the rest keep their
/// defaults. The core treats received messages as untrusted and validates them.
/// </summary>
/// <remarks>
/// An <see cref="RaftMessageKind.AppendEntries"/> specifies a range of the leader's log, from <see cref="PrevIndex"/>
/// (exclusive) to <see cref="LastIndex"/> (inclusive). The driver reads the entries when it sends, and may split the
/// message into several contiguous messages. It may send fewer entries than specified, but never different entries: it
/// reads a range only while the node is still the leader of <see cref="Term"/>, and otherwise drops the message.
/// </remarks>
public readonly partial record struct RaftMessage
{
    /// <summary>The message type.</summary>
    public required RaftMessageKind Kind { get; init; }

    /// <summary>The sender.</summary>
    public required NodeId From { get; init; }

    /// <summary>The receiver.</summary>
    public required NodeId To { get; init; }

    /// <summary>
    /// The sender's replica UUID. Votes and acknowledgements count only if it matches the configuration.
    /// </summary>
    public required Guid FromReplica { get; init; }

    /// <summary>
    /// The target replica's UUID, or empty if unknown. A replica with a different UUID ignores the message.
    /// </summary>
    public required Guid ToReplica { get; init; }

    /// <summary>The sender's term, which is durable before the message is sent.</summary>
    public required Term Term { get; init; }

    /// <summary>
    /// In pre-vote messages, the term that the pre-candidate would campaign in. In vote messages, the term that the
    /// vote is for.
    /// </summary>
    public Term CampaignTerm { get; init; }

    /// <summary>
    /// AppendEntries: the index before the range. In a rejection: the rejected <see cref="PrevIndex"/>.
    /// </summary>
    public LogIndex PrevIndex { get; init; }

    /// <summary>AppendEntries: the term of the entry at <see cref="PrevIndex"/>.</summary>
    public Term PrevTerm { get; init; }

    /// <summary>
    /// In an AppendEntries, the end of the range (inclusive). In all other messages, the last index of the sender's
    /// log, including entries that the sender cannot acknowledge yet.
    /// </summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>
    /// In vote messages, the term of the sender's last entry. In a witness's other responses, the term of the witness's
    /// entry at <see cref="MatchIndex"/>.
    /// </summary>
    public Term LastTerm { get; init; }

    /// <summary>
    /// In a leader's messages, the leader's commit index. In a ReadIndexResponse, the index that the read must wait
    /// for.
    /// </summary>
    public LogIndex CommitIndex { get; init; }

    /// <summary>
    /// Responses: the highest index at which the sender's log is known to match the current leader's log.
    /// </summary>
    public LogIndex MatchIndex { get; init; }

    /// <summary>
    /// Responses: the highest index, at most <see cref="MatchIndex"/>, that the sender acknowledges; see
    /// <see cref="RaftNode.EntriesAckable"/>. Only this index counts toward a commit.
    /// </summary>
    public LogIndex AckableIndex { get; init; }

    /// <summary>Rejected append: the highest index at which the logs might match.</summary>
    public LogIndex HintIndex { get; init; }

    /// <summary>Rejected append: the sender's term at <see cref="HintIndex"/>.</summary>
    public Term HintTerm { get; init; }

    /// <summary>
    /// In a leader's messages, a number that increases with each message in the term. In a response, the highest such
    /// number that the sender has processed. The number shows whether a response predates an event, even if the network
    /// reorders messages.
    /// </summary>
    public long Sequence { get; init; }

    /// <summary>Read index messages: the follower's id for the attempt.</summary>
    public long ReadId { get; init; }

    /// <summary>
    /// CleanedRequest: the offset up to which the leader's log is compacted. CleanedResponse: how much of that range
    /// the sender has compacted. AppendEntries: the offset up to which all members have compacted. Shares its field
    /// with <see cref="ReadId"/>.
    /// </summary>
    public Offset CleanedEnd
    {
        get => new(ReadId);
        init => ReadId = value.Value;
    }

    /// <summary>TrimNotice: the new log start offset. Shares its field with <see cref="ReadId"/>.</summary>
    public Offset LogStartOffset
    {
        get => new(ReadId);
        init => ReadId = value.Value;
    }

    /// <summary>Responses: true if the request was rejected. For votes, use <see cref="Vote"/>.</summary>
    public bool Rejected { get; init; }

    /// <summary>
    /// The wire bit behind <see cref="Vote"/>, <see cref="IsLeadershipTransfer"/>, <see cref="RequestsResponse"/>,
    /// <see cref="WantsCommits"/>, <see cref="IsFollowerRequest"/> and <see cref="IsTemporaryRejection"/>. Use those.
    /// </summary>
    public bool Urgent { get; init; }

    /// <summary>
    /// In a leader's message, true if the receiver lost entries it had acknowledged to this leader and must mark itself
    /// suspect. In a follower's response, true if the sender is suspect (ADR 0006). For votes, use <see cref="Vote"/>.
    /// </summary>
    public bool Suspect { get; init; }

    /// <summary>
    /// In a suspect replica's response, a nonce that identifies its current suspect state and changes on every restart.
    /// In a leader's message, the nonce of the suspect state to clear, so that a delayed message cannot clear a newer
    /// suspect state. 0 means no nonce.
    /// </summary>
    public long SuspectNonce { get; init; }

    /// <summary>InstallSnapshot and its response: the snapshot being transferred.</summary>
    public SnapshotDescriptor? Snapshot { get; init; }

    /// <summary>
    /// In an InstallSnapshot, the chunk's position in bytes. In the response, the number of bytes that have arrived.
    /// </summary>
    public long SnapshotOffset { get; init; }

    /// <summary>InstallSnapshot: the chunk's length in bytes.</summary>
    public int SnapshotLength { get; init; }

    /// <summary>
    /// InstallSnapshot: this is the last chunk. In the response: the sender has installed the snapshot or already has
    /// its entries.
    /// </summary>
    public bool SnapshotDone { get; init; }

    /// <summary>
    /// Received InstallSnapshot: the chunk's bytes, borrowed for the call. The core leaves it null when it sends.
    /// </summary>
    public Payload? Chunk { get; init; }

    /// <summary>True for responses, which count only if they come from a member of the configuration.</summary>
    public bool IsResponse =>
        Kind
            is RaftMessageKind.PreVoteResponse
                or RaftMessageKind.VoteResponse
                or RaftMessageKind.AppendEntriesResponse
                or RaftMessageKind.HeartbeatResponse
                or RaftMessageKind.InstallSnapshotResponse
                or RaftMessageKind.ReadIndexResponse;

    /// <summary>True for message types that only a leader sends.</summary>
    public bool IsFromLeader =>
        Kind
            is RaftMessageKind.AppendEntries
                or RaftMessageKind.Heartbeat
                or RaftMessageKind.InstallSnapshot
                or RaftMessageKind.TimeoutNow;
}

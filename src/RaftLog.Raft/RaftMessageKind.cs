namespace RaftLog.Raft;

/// <summary>
/// The type of a <see cref="RaftMessage"/>. The numbers are part of the peer protocol and must never be reused.
/// </summary>
public enum RaftMessageKind : byte
{
    /// <summary>Invalid, so that a zeroed frame is never mistaken for a message.</summary>
    None = 0,

    /// <summary>
    /// Asks whether the receiver would grant a vote in <see cref="RaftMessage.CampaignTerm"/>. Changes no state at the
    /// receiver (thesis §9.6).
    /// </summary>
    PreVoteRequest = 1,

    /// <summary>The response to a <see cref="PreVoteRequest"/>.</summary>
    PreVoteResponse = 2,

    /// <summary>Requests a vote in this term (Raft §5.2).</summary>
    VoteRequest = 3,

    /// <summary>The response to a <see cref="VoteRequest"/>.</summary>
    VoteResponse = 4,

    /// <summary>A range of the leader's log (Raft §5.3); the driver adds the entries from its log.</summary>
    AppendEntries = 5,

    /// <summary>Reports the follower's match index and durable index, or where the logs diverge.</summary>
    AppendEntriesResponse = 6,

    /// <summary>
    /// Signals that the leader is alive. The heartbeats of many groups between the same two brokers share one frame.
    /// </summary>
    Heartbeat = 7,

    /// <summary>
    /// The response to a <see cref="Heartbeat"/>. Carries the same acknowledgement as an append response.
    /// </summary>
    HeartbeatResponse = 8,

    /// <summary>One chunk of a snapshot (Raft §7).</summary>
    InstallSnapshot = 9,

    /// <summary>Reports how many snapshot bytes have arrived, or that the snapshot is installed.</summary>
    InstallSnapshotResponse = 10,

    /// <summary>Makes the target of a leadership transfer campaign immediately (thesis §3.10).</summary>
    TimeoutNow = 11,

    /// <summary>A follower asks the leader for a read index (thesis §6.4).</summary>
    ReadIndexRequest = 12,

    /// <summary>The confirmed read index, or a rejection.</summary>
    ReadIndexResponse = 13,

    /// <summary>A leader's request for a replica's compaction progress. Handled by the driver, not the core.</summary>
    CleanedRequest = 14,

    /// <summary>The response to a <see cref="CleanedRequest"/>.</summary>
    CleanedResponse = 15,

    /// <summary>
    /// Requests entries that are corrupt in the sender's log from another replica. Handled by the driver, not the core.
    /// </summary>
    RepairRequest = 16,

    /// <summary>The response to a <see cref="RepairRequest"/>.</summary>
    RepairResponse = 17,

    /// <summary>
    /// Announces a trim to a member that has no space for the entries before it. Handled by the driver, not the core.
    /// </summary>
    TrimNotice = 18,
}

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The settings of one replica. Times are in ticks; the driver defines the tick length and calls
/// <see cref="RaftNode.Tick"/>.
/// </summary>
public sealed record RaftOptions
{
    /// <summary>The highest <see cref="Priority"/>, which adds no election delay.</summary>
    public const int PriorityMax = 10;

    /// <summary>The id of the broker that hosts this replica.</summary>
    public required NodeId SelfId { get; init; }

    /// <summary>
    /// The election timeout. A follower without leader contact campaigns after a random time of one to two timeouts. A
    /// follower also withholds votes for one timeout after leader contact. Must be 2 to 10,000 ticks, and more than
    /// <see cref="HeartbeatTicks"/>.
    /// </summary>
    public int ElectionTimeoutTicks { get; init; } = 12;

    /// <summary>Interval between heartbeats, at least 1 tick.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>
    /// The margin by which a lease expires before the followers may vote again. Covers clock drift and tick
    /// granularity. At least 1 tick, and less than <see cref="ElectionTimeoutTicks"/>.
    /// </summary>
    public int LeaseMarginTicks { get; init; } = 2;

    /// <summary>
    /// Lets <see cref="RaftNode.TryLeaseRead"/> succeed without a round trip. A restarted replica then withholds votes
    /// for one election timeout, because a leader's lease may still depend on that replica not voting.
    /// </summary>
    public bool LeaseReads { get; init; } = true;

    /// <summary>Enables pre-vote, so that a returning replica does not disrupt the leader (thesis §9.6).</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>
    /// Makes a leader step down after an election timeout without responses from a quorum, and makes replicas withhold
    /// votes while their leader is alive (thesis §6.2, §4.2.3).
    /// </summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>
    /// The election priority, 0 to <see cref="PriorityMax"/>. Each step below the maximum delays campaigns by a tenth
    /// of an election timeout.
    /// </summary>
    public int Priority { get; init; } = PriorityMax;

    /// <summary>The maximum number of in-flight AppendEntries per follower, 1 to 4,096.</summary>
    public int MaxInflightMessages { get; init; } = 64;

    /// <summary>
    /// The approximate maximum size of the entries in one AppendEntries; at least 1. A larger entry is sent alone.
    /// </summary>
    public long MaxAppendBytes { get; init; } = 1 << 20;

    /// <summary>
    /// The limit on a leader's payload bytes that are not yet both committed and locally durable. Above it,
    /// <see cref="RaftNode.Propose"/> rejects proposals, unless nothing is outstanding. A follower with a larger disk
    /// backlog applies backpressure to the leader.
    /// </summary>
    public long MaxUncommittedBytes { get; init; } = 64 << 20;

    /// <summary>
    /// Sends a new commit index immediately if there are no entries to carry it. Intended for state machines that are
    /// read on every replica. If false, the next append or heartbeat carries the index, which saves a message and a
    /// wake-up per commit under light load.
    /// </summary>
    public bool AnnounceCommits { get; init; } = true;

    /// <summary>
    /// Avoids heartbeats that carry no information. An append to followers that had all earlier entries postpones the
    /// next heartbeat, and a leader may quiesce as soon as every follower has responded.
    /// </summary>
    public bool MinimizesHeartbeats { get; init; }

    /// <summary>The maximum number of reads awaiting confirmation, 1 to 1,000,000. Further reads fail.</summary>
    public int MaxPendingReads { get; init; } = 4096;

    /// <summary>Size of a snapshot chunk in bytes, at least 1.</summary>
    public int SnapshotChunkBytes { get; init; } = 256 << 10;

    /// <summary>The leader's snapshot budget in bytes per tick, shared by the group's followers; at least 1.</summary>
    public long SnapshotBytesPerTick { get; init; } = 8 << 20;

    /// <summary>
    /// The maximum lag of an in-sync follower; at least 1 tick. Becoming in sync again requires a smaller lag
    /// (<see cref="PeerProgress.IsInSync"/>). The core only reports this state and never uses it to commit.
    /// </summary>
    public int InSyncTicks { get; init; } = 120;

    /// <summary>Validates the options.</summary>
    /// <exception cref="ArgumentException">A property is out of range; the message names the property.</exception>
    public void Validate()
    {
        Require(!SelfId.IsNone, nameof(SelfId));
        Require(ElectionTimeoutTicks is >= 2 and <= 10_000, nameof(ElectionTimeoutTicks));
        Require(HeartbeatTicks >= 1 && HeartbeatTicks < ElectionTimeoutTicks, nameof(HeartbeatTicks));
        Require(LeaseMarginTicks >= 1 && LeaseMarginTicks < ElectionTimeoutTicks, nameof(LeaseMarginTicks));
        Require(!LeaseReads || CheckQuorum, nameof(LeaseReads));
        Require(Priority is >= 0 and <= PriorityMax, nameof(Priority));
        Require(MaxInflightMessages is >= 1 and <= 4096, nameof(MaxInflightMessages));
        Require(MaxAppendBytes >= 1, nameof(MaxAppendBytes));
        Require(MaxUncommittedBytes >= 1, nameof(MaxUncommittedBytes));
        Require(MaxPendingReads is >= 1 and <= 1_000_000, nameof(MaxPendingReads));
        Require(SnapshotChunkBytes >= 1, nameof(SnapshotChunkBytes));
        Require(SnapshotBytesPerTick >= 1, nameof(SnapshotBytesPerTick));
        Require(InSyncTicks >= 1, nameof(InSyncTicks));
    }

    private static void Require(bool holds, string name)
    {
        if (!holds)
            throw new ArgumentException($"{name} is outside its documented range.", name);
    }
}

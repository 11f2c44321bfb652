using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Leadership;

/// <summary>The facts that may make a leader with peers give up its leadership.</summary>
/// <param name="HasCommitted">True if the leader has committed an entry in its term.</param>
/// <param name="IsCorrupt">True if the log has known corruption.</param>
/// <param name="IsDiskFull">True if the broker or the log rejects writes.</param>
/// <param name="IsDiskFailed">True if the disk has failed, and the other replicas can elect a leader.</param>
/// <param name="IsDraining">True if the broker is about to stop.</param>
/// <param name="IsInMaintenance">True if the broker is in maintenance mode.</param>
/// <param name="IsPreferredStable">See <see cref="PeerLivenessMonitor.IsStable"/>.</param>
/// <param name="IsCutOffFromController">True if only other brokers reach the controller.</param>
internal readonly record struct LeaderCondition(
    bool HasCommitted,
    bool IsCorrupt = false,
    bool IsDiskFull = false,
    bool IsDiskFailed = false,
    bool IsDraining = false,
    bool IsInMaintenance = false,
    bool IsPreferredStable = true,
    bool IsCutOffFromController = false
);

/// <summary>An in-sync follower that is not in maintenance mode, and whose disk is not full.</summary>
internal readonly record struct Successor(Member Member, LogIndex AckableIndex, DiskState Disk, bool HasFasterDisk);

/// <summary>
/// Decides whether, when and to which follower a leader transfers its leadership. It only takes values and returns
/// decisions. Not thread-safe unless noted.
/// </summary>
internal sealed class HandoverPlanner(ReplicaSettings settings, IRandom random)
{
    /// <summary>
    /// The number of election timeouts after which a leader that cannot commit because of corruption steps down. Until
    /// then it waits for a repair or a leadership transfer.
    /// </summary>
    private const int StuckTimeoutsMax = 6;

    private readonly int _electionTimeoutTicks = settings.Raft.ElectionTimeoutTicks;
    private HandoverReason _reason;
    private long _ticks;
    private long _nextAttemptTick;
    private long _reasonSinceTick;
    private int _pauseTicks;
    private long _deferredTicks;

    // Set when a reassignment changes the preferred leader; cleared once that replica leads.
    private bool _isReassigned;

    /// <summary>The preferred leader. Thread-safe to read.</summary>
    internal NodeId Preferred { get; private set; } = NodeId.None;

    /// <summary>The members that may succeed a leader that is being removed; empty otherwise.</summary>
    internal IReadOnlyList<Member> Remaining { get; set; } = [];

    /// <summary>
    /// True if the leader should step down, because no follower has the whole log. That happens if the only copy of an
    /// uncommitted entry is corrupt.
    /// </summary>
    internal bool IsStuck =>
        _reason == HandoverReason.Stuck && _ticks - _reasonSinceTick >= StuckTimeoutsMax * _electionTimeoutTicks;

    /// <summary>Sets or clears the preferred leader. Returns false if it is unchanged.</summary>
    internal bool Prefer(NodeId node)
    {
        if (Preferred == node)
            return false;
        (_isReassigned, Preferred, _reason) = (!Preferred.IsNone, node, HandoverReason.None);
        return true;
    }

    internal void Tick(NodeId leader)
    {
        _ticks++;
        if (leader == Preferred)
            _isReassigned = false;
    }

    /// <summary>Returns the follower to transfer to now, or null. Call once per tick.</summary>
    /// <param name="leader">Null for a leader without peers.</param>
    /// <param name="followers">The possible successors.</param>
    /// <param name="isDeferred">True to postpone a transfer to the preferred replica for a limited time.</param>
    internal NodeId? Next(LeaderCondition? leader, ReadOnlySpan<Successor> followers, bool isDeferred)
    {
        var reason = Reason(leader, followers);
        var isBalancing = reason == HandoverReason.Preferred && !_isReassigned;
        if (isBalancing && leader is { IsPreferredStable: false })
            reason = HandoverReason.None;
        if (reason != _reason)
            Begin(reason);
        if (reason == HandoverReason.None || _ticks < _nextAttemptTick || Choose(reason, followers) is not { } chosen)
            return null;
        return isBalancing && isDeferred && _deferredTicks++ < settings.DeferralTicksMax ? null : chosen;
    }

    /// <summary>Backs off after a transfer, whether it succeeded or not.</summary>
    internal void AttemptEnded()
    {
        _nextAttemptTick = _ticks + _pauseTicks;
        _pauseTicks = Math.Min(_pauseTicks * 2, settings.RebalanceTicks * 12);
    }

    internal void LeadershipEnded() => (Remaining, _reason) = ([], HandoverReason.None);

    internal HandoverReason Reason(LeaderCondition? leader, ReadOnlySpan<Successor> followers) =>
        leader switch
        {
            null => HandoverReason.None,
            { HasCommitted: false, IsCorrupt: var isCorrupt } => isCorrupt ? HandoverReason.Stuck : HandoverReason.None,
            { IsDraining: true } => HandoverReason.Draining,
            { IsDiskFull: true } when Choose(HandoverReason.DiskFull, followers) is not null => HandoverReason.DiskFull,
            _ when Remaining.Count > 0 => HandoverReason.Leaving,
            { IsCorrupt: true } => HandoverReason.Corrupt,
            { IsDiskFailed: true } when Choose(HandoverReason.DiskFailed, followers) is not null =>
                HandoverReason.DiskFailed,
            { IsInMaintenance: true } or { IsCutOffFromController: true } => IfPossible(
                HandoverReason.Maintenance,
                followers
            ),
            _ => IfPossible(HandoverReason.Preferred, followers),
        };

    private HandoverReason IfPossible(HandoverReason reason, ReadOnlySpan<Successor> followers) =>
        Choose(reason, followers) is null ? HandoverReason.None : reason;

    private void Begin(HandoverReason reason)
    {
        (_reason, _reasonSinceTick, _deferredTicks) = (reason, _ticks, 0);

        // Each group rebalances after a random delay, so that a returning broker does not receive all its leaderships
        // at once.
        _pauseTicks = reason == HandoverReason.Preferred ? settings.RebalanceTicks : _electionTimeoutTicks;
        _nextAttemptTick =
            _ticks
            + reason switch
            {
                HandoverReason.Preferred => random.Next(settings.RebalanceTicks + 1),
                HandoverReason.Stuck => _electionTimeoutTicks, // give a new leader time to commit
                _ => 0,
            };
    }

    private NodeId? Choose(HandoverReason reason, ReadOnlySpan<Successor> followers)
    {
        // For a corrupt log, pick the successor at random, because a replica with the same problem declines the
        // transfer. For a full or failed disk and in maintenance mode, a random choice spreads the load.
        var isRandom =
            reason
            is HandoverReason.DiskFull
                or HandoverReason.DiskFailed
                or HandoverReason.Corrupt
                or HandoverReason.Maintenance;
        var (best, candidates) = (default(Successor?), 0);
        foreach (var follower in followers)
        {
            if (!IsEligible(reason, follower))
                continue;
            candidates++;
            if (
                isRandom
                    ? random.Next(candidates) == 0
                    : best is not { } known || follower.AckableIndex > known.AckableIndex
            )
                best = follower;
        }

        return best?.Member.Node;
    }

    private bool IsEligible(HandoverReason reason, Successor follower) =>
        reason switch
        {
            _ when follower.Disk == DiskState.Failed => false,
            HandoverReason.Preferred => follower.Member.Node == Preferred && follower.Disk == DiskState.Healthy,
            HandoverReason.DiskFailed => follower.HasFasterDisk,
            HandoverReason.Leaving => Remaining.Contains(follower.Member),
            _ => true,
        };
}

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>The reason for waking a quiesced group.</summary>
public enum WakeCause : byte
{
    /// <summary>The leader's broker timed out or restarted. Call <c>Wake(leaderLost: true, jitter)</c>.</summary>
    LeaderLost,

    /// <summary>The leader's broker reports a different set of quiesced groups. Call <c>Wake()</c>.</summary>
    DigestDiffers,

    /// <summary>
    /// A follower's broker is back. Call <c>Wake()</c> on the leader, whose next heartbeat checks the follower's
    /// progress.
    /// </summary>
    FollowerReturned,
}

/// <summary>A group to wake.</summary>
/// <param name="Group">The group.</param>
/// <param name="Cause">The reason for waking the group.</param>
/// <param name="JitterTicks">The delay before campaigning, so that many groups do not campaign at once.</param>
public readonly record struct GroupWake(RaftGroupId Group, WakeCause Cause, int JitterTicks);

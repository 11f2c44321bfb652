namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The reason for a rebalance. Used as a metric label, so the list is kept short.</summary>
public enum GroupRebalanceReason : byte
{
    /// <summary>A member joined.</summary>
    MemberJoined,

    /// <summary>A member left.</summary>
    MemberLeft,

    /// <summary>A member's session timed out.</summary>
    MemberExpired,

    /// <summary>A member changed its subscription or its protocols.</summary>
    SubscriptionChanged,

    /// <summary>The group leader rejoined, for example because partition counts changed.</summary>
    LeaderRejoined,

    /// <summary>A restarted static member could not be replaced without a rebalance.</summary>
    StaticMemberReplaced,

    /// <summary>Members joined and did not fetch their assignments in time.</summary>
    SyncTimedOut,

    /// <summary>The leader's assignment is too large to be stored.</summary>
    AssignmentNotStored,

    /// <summary>The group is larger than <c>group.max.size</c>, which has been lowered.</summary>
    OverCapacity,

    /// <summary>Subscribed topics were created or deleted, or gained partitions.</summary>
    TopicsChanged,

    /// <summary>A member did not revoke partitions in time.</summary>
    RevocationTimedOut,

    /// <summary>A member did not rejoin in time.</summary>
    RejoinTimedOut,

    /// <summary>The last consumer-protocol member left, and the group reverted to the classic protocol.</summary>
    Downgraded,

    /// <summary>A subscribed partition was restored or elected uncleanly, so all members were removed.</summary>
    PartitionBranched,
}

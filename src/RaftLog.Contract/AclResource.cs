namespace RaftLog.Protocol;

/// <summary>The resource type of an ACL, numbered as in Kafka's protocol.</summary>
public enum AclResource : sbyte
{
    /// <summary>An unrecognized resource type.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any resource type.</summary>
    Any = 1,

    /// <summary>A topic, by name.</summary>
    Topic = 2,

    /// <summary>A consumer group, by id.</summary>
    Group = 3,

    /// <summary>The cluster as a whole.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>A delegation token.</summary>
    DelegationToken = 6,

    /// <summary>A user, as the owner of delegation tokens.</summary>
    User = 7,
}

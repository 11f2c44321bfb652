namespace RaftLog.Protocol;

/// <summary>
/// An ACL operation, numbered as in Kafka's protocol. The number is also the bit position in authorized-operations
/// fields.
/// </summary>
public enum AclOperation : sbyte
{
    /// <summary>An unrecognized operation.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any operation.</summary>
    Any = 1,

    /// <summary>In an ACL, covers every operation.</summary>
    All = 2,

    /// <summary>Read records, or join a consumer group.</summary>
    Read = 3,

    /// <summary>Write records.</summary>
    Write = 4,

    /// <summary>Create topics.</summary>
    Create = 5,

    /// <summary>Delete topics, their records, or groups.</summary>
    Delete = 6,

    /// <summary>Change the cluster or a topic's partitions.</summary>
    Alter = 7,

    /// <summary>View a resource's existence and state.</summary>
    Describe = 8,

    /// <summary>Perform inter-broker operations.</summary>
    ClusterAction = 9,

    /// <summary>View configs.</summary>
    DescribeConfigs = 10,

    /// <summary>Change configs.</summary>
    AlterConfigs = 11,

    /// <summary>Write with an idempotent producer.</summary>
    IdempotentWrite = 12,

    /// <summary>Create delegation tokens.</summary>
    CreateTokens = 13,

    /// <summary>View delegation tokens.</summary>
    DescribeTokens = 14,

    /// <summary>Take part in externally coordinated (two-phase commit) transactions.</summary>
    TwoPhaseCommit = 15,
}

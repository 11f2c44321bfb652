namespace RaftLog.Protocol;

/// <summary>What somebody may do, numbered as in Kafka's protocol; the number is also the bit in authorized-operations fields.</summary>
public enum AclOperation : sbyte
{
    /// <summary>Not an operation.</summary>
    Unknown = 0,

    /// <summary>In filters: whatever the operation.</summary>
    Any = 1,

    /// <summary>In rules: every operation.</summary>
    All = 2,

    /// <summary>Read records, or be in a group.</summary>
    Read = 3,

    /// <summary>Write records.</summary>
    Write = 4,

    /// <summary>Create topics.</summary>
    Create = 5,

    /// <summary>Delete topics, their records, or groups.</summary>
    Delete = 6,

    /// <summary>Change the cluster or a topic's partitions.</summary>
    Alter = 7,

    /// <summary>See that it exists, and how it is.</summary>
    Describe = 8,

    /// <summary>What brokers do.</summary>
    ClusterAction = 9,

    /// <summary>See configs.</summary>
    DescribeConfigs = 10,

    /// <summary>Change configs.</summary>
    AlterConfigs = 11,

    /// <summary>Write with an idempotent producer.</summary>
    IdempotentWrite = 12,

    /// <summary>Create delegation tokens.</summary>
    CreateTokens = 13,

    /// <summary>See delegation tokens.</summary>
    DescribeTokens = 14,

    /// <summary>Take part in transactions that somebody else coordinates.</summary>
    TwoPhaseCommit = 15,
}

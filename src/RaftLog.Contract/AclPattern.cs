namespace RaftLog.Protocol;

/// <summary>How a rule names its resources, numbered as in Kafka's protocol.</summary>
public enum AclPattern : sbyte
{
    /// <summary>Not a pattern.</summary>
    Unknown = 0,

    /// <summary>In filters: whatever the pattern, and the name exactly as it is in the rule.</summary>
    Any = 1,

    /// <summary>In filters: every rule that applies to a resource of the name.</summary>
    Match = 2,

    /// <summary>The resource of exactly this name; <c>*</c> stands for all.</summary>
    Literal = 3,

    /// <summary>Resources whose names begin like this.</summary>
    Prefixed = 4,
}

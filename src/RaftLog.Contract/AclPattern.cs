namespace RaftLog.Protocol;

/// <summary>The resource pattern type of an ACL, numbered as in Kafka's protocol.</summary>
public enum AclPattern : sbyte
{
    /// <summary>An unrecognized pattern type.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any pattern type. The name must equal the name in the ACL.</summary>
    Any = 1,

    /// <summary>In a filter, matches every ACL that applies to the named resource.</summary>
    Match = 2,

    /// <summary>Matches the resource with exactly this name; <c>*</c> matches all resources.</summary>
    Literal = 3,

    /// <summary>Matches resources whose names start with this prefix.</summary>
    Prefixed = 4,
}

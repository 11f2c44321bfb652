namespace RaftLog.Protocol;

/// <summary>The permission type of an ACL, numbered as in Kafka's protocol.</summary>
public enum AclPermission : sbyte
{
    /// <summary>An unrecognized permission type.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any permission type.</summary>
    Any = 1,

    /// <summary>Denies the operation to the principal, even if another ACL allows it.</summary>
    Deny = 2,

    /// <summary>Allows the principal to perform the operation.</summary>
    Allow = 3,
}

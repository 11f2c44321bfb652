namespace RaftLog.Protocol;

/// <summary>What a rule says to an operation, numbered as in Kafka's protocol.</summary>
public enum AclPermission : sbyte
{
    /// <summary>Nothing.</summary>
    Unknown = 0,

    /// <summary>In filters: whatever the rule says.</summary>
    Any = 1,

    /// <summary>Nobody may whom the rule names, whatever other rules say.</summary>
    Deny = 2,

    /// <summary>Who is named may.</summary>
    Allow = 3,
}

namespace RaftLog.Client;

/// <summary>A consumer group and its members.</summary>
public sealed record GroupDescription
{
    /// <summary>The group id.</summary>
    public string GroupId { get; init; } = "";

    /// <summary>The group state, such as <c>Stable</c> or <c>Empty</c>.</summary>
    public string State { get; init; } = "";

    /// <summary>
    /// True for a share group, whose progress <see cref="IRaftLogAdminClient.ListShareOffsetsAsync"/> returns.
    /// </summary>
    public bool IsShareGroup { get; init; }

    /// <summary>The time since which a share group has had no members and no reset. Only RaftLog reports it.</summary>
    public DateTimeOffset? UnusedSince { get; init; }

    /// <summary>The name of the partition assignor; empty if the group has no members.</summary>
    public string Assignor { get; init; } = "";

    /// <summary>The group's members.</summary>
    public IReadOnlyList<GroupMember> Members { get; init; } = [];
}

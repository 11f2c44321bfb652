namespace RaftLog.Client;

/// <summary>A consumer in a group.</summary>
public sealed record GroupMember
{
    /// <summary>The member id.</summary>
    public string MemberId { get; init; } = "";

    /// <summary>The <c>group.instance.id</c> of a static member; null for a dynamic member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>The client id.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The host that the member connects from.</summary>
    public string Host { get; init; } = "";

    /// <summary>The assigned partitions.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];
}

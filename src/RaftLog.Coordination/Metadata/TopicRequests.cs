using System.Collections.Immutable;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>The requested replicas of one partition.</summary>
/// <param name="Partition">The partition index.</param>
/// <param name="Brokers">Node ids, preferred leader first.</param>
public readonly record struct ReplicaAssignment(int Partition, ImmutableArray<int> Brokers);

/// <summary>One topic of a CreateTopics request.</summary>
public sealed record NewTopic
{
    /// <summary>The requested name, not yet validated.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// The new topic's random id, which must satisfy <see cref="TopicNames.IsUsableId"/>. The caller generates it,
    /// because the code in this assembly must be deterministic.
    /// </summary>
    public required Guid Id { get; init; }

    /// <summary>The partition count; -1 for the broker default, or when <see cref="Assignments"/> are given.</summary>
    public int Partitions { get; init; } = -1;

    /// <summary>
    /// The replication factor; -1 for the broker default, or when <see cref="Assignments"/> are given.
    /// </summary>
    public short ReplicationFactor { get; init; } = -1;

    /// <summary>The replicas of each partition; empty for automatic placement.</summary>
    public ImmutableArray<ReplicaAssignment> Assignments { get; init; } = [];

    /// <summary>Configs to set on the topic.</summary>
    public ImmutableArray<KeyValuePair<string, string?>> Configs { get; init; } = [];
}

/// <summary>The result for one topic of a CreateTopics request.</summary>
public sealed record CreateTopicResult
{
    /// <summary>The requested name.</summary>
    public required string Name { get; init; }

    /// <summary><see cref="ErrorCode.None"/>, or why it was not created.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>Kafka's error message. On success, null or a warning for the client.</summary>
    public string? Message { get; init; }

    /// <summary>The new topic's id; zero on error and for validate-only requests.</summary>
    public Guid TopicId { get; init; }

    /// <summary>The partition count; -1 on error.</summary>
    public int Partitions { get; init; } = -1;

    /// <summary>The replication factor; -1 on error.</summary>
    public short ReplicationFactor { get; init; } = -1;

    /// <summary>The effective configs; empty on error.</summary>
    public ImmutableArray<DescribedConfig> Configs { get; init; } = [];
}

/// <summary>One topic of a DeleteTopics request: by name or by id, not both.</summary>
/// <param name="Name">The name, or null.</param>
/// <param name="Id">The id, or zero.</param>
public readonly record struct TopicToDelete(string? Name, Guid Id)
{
    /// <summary>
    /// Hashes every byte of the id with a random seed. A client can choose ids for which <see cref="Guid.GetHashCode"/>
    /// collides.
    /// </summary>
    public override int GetHashCode()
    {
        Span<char> text = stackalloc char[32];
        _ = Id.TryFormat(text, out _, "N");
        return HashCode.Combine(Name, string.GetHashCode(text, StringComparison.Ordinal));
    }
}

/// <summary>The result for one topic of a DeleteTopics request.</summary>
/// <param name="Name">The topic's name; null when only an unknown id was given.</param>
/// <param name="Id">The topic's id; zero when only an unknown name was given.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why it was not deleted.</param>
/// <param name="Message">The error message; null on success.</param>
public sealed record DeleteTopicResult(string? Name, Guid Id, ErrorCode Error = ErrorCode.None, string? Message = null);

/// <summary>One topic of a CreatePartitions request.</summary>
public sealed record NewPartitionsSpec
{
    /// <summary>The topic.</summary>
    public required string Topic { get; init; }

    /// <summary>The new total partition count.</summary>
    public required int Count { get; init; }

    /// <summary>The replicas of each new partition, in order; null for automatic placement.</summary>
    public ImmutableArray<ImmutableArray<int>>? Assignments { get; init; }
}

/// <summary>The result for one topic of a CreatePartitions request.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why no partitions were added.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record CreatePartitionsResult(string Topic, ErrorCode Error = ErrorCode.None, string? Message = null);

using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Records;

/// <summary>One config set or removed.</summary>
/// <param name="Value">Its new value; null removes it.</param>
public readonly record struct ConfigChange(string Name, string? Value);

/// <summary>Creates a topic with all its partitions.</summary>
/// <param name="Name">A name that no topic has.</param>
/// <param name="Id">An id that no topic ever had.</param>
/// <param name="IsInternal">Whether it belongs to a coordinator.</param>
/// <param name="Partitions">
/// The voters of each partition, preferred leader first. There is at least one partition, each with at least one voter.
/// </param>
public sealed record CreateTopicRecord(
    string Name,
    Guid Id,
    bool IsInternal,
    ImmutableArray<ImmutableArray<ReplicaIdentity>> Partitions
) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.CreateTopic;
}

/// <summary>Appends partitions to a topic.</summary>
/// <param name="FirstPartition">
/// The index of the first new partition, which equals the previous partition count.
/// </param>
/// <param name="Partitions">The voters of each new partition.</param>
public sealed record AddPartitionsRecord(
    Guid TopicId,
    int FirstPartition,
    ImmutableArray<ImmutableArray<ReplicaIdentity>> Partitions
) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.AddPartitions;
}

/// <summary>
/// Deletes a topic. Its id stays in the image until every broker registered at this point has applied the deletion. A
/// broker deletes a replica only because of a committed record, never just because the topic is missing (ADR 0008).
/// </summary>
/// <param name="Name">The topic's name.</param>
/// <param name="TopicId">The topic id, which must belong to that name.</param>
public sealed record DeleteTopicRecord(string Name, Guid TopicId) : MetadataRecord
{
    /// <inheritdoc cref="DeletedTopicImage.KeptPartitions"/>
    public ImmutableArray<int> KeptPartitions { get; init; } = [];

    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.DeleteTopic;
}

/// <summary>Confirms that a broker has deleted its replicas of these topics, or moved them to the trash.</summary>
/// <param name="TopicIds">The deleted topics. Ids that are no longer tracked are ignored.</param>
public sealed record ConfirmTopicDeletionsRecord(NodeId Node, ImmutableArray<Guid> TopicIds) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.ConfirmTopicDeletions;
}

/// <summary>Sets or removes configs of a topic.</summary>
/// <param name="Changes">At most one change per name. A null value removes the config.</param>
public sealed record SetTopicConfigsRecord(Guid TopicId, ImmutableArray<ConfigChange> Changes) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetTopicConfigs;
}

/// <summary>
/// A topic deletion that some brokers have yet to confirm. Appears only in snapshots, which do not contain the original
/// deletion record.
/// </summary>
/// <param name="Topic">The deleted topic.</param>
public sealed record RetainDeletedTopicRecord(DeletedTopicImage Topic) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.RetainDeletedTopic;
}

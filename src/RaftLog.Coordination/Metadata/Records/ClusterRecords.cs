using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Sets the cluster's format level (ADR 0008), which can only increase.</summary>
/// <param name="Level">At least 1.</param>
public sealed record FormatLevelRecord(int Level) : MetadataRecord
{
    /// <summary>Sets <see cref="MetadataImage.ReplicatesByDefault"/>, in a cluster's first record.</summary>
    public bool ReplicatesByDefault { get; init; }

    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.FormatLevel;
}

/// <summary>Finalizes a Kafka feature at a level.</summary>
/// <param name="Name">Such as <c>metadata.version</c>.</param>
/// <param name="Level">The level; 0 disables the feature.</param>
/// <param name="Epoch">The new finalized features epoch.</param>
public sealed record FeatureLevelRecord(string Name, short Level, long Epoch) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.FeatureLevel;
}

/// <summary>Registers a broker, or replaces its registration.</summary>
public sealed record RegisterBrokerRecord(BrokerImage Broker) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.RegisterBroker;
}

/// <summary>Fences or unfences a registered broker.</summary>
/// <param name="IsFenced">True to fence, false to unfence.</param>
public sealed record FenceBrokerRecord(NodeId Node, bool IsFenced) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.FenceBroker;
}

/// <summary>Records that another data directory has taken over a broker id.</summary>
/// <param name="Node">The broker id.</param>
/// <param name="NodeUuid">The uuid of the directory that has lost the id.</param>
public sealed record ReplacedDirectoryRecord(NodeId Node, Guid NodeUuid) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.ReplacedDirectory;
}

/// <summary>Grants, renews or ends the restart lease.</summary>
/// <param name="Holder">The broker that may stop; <see cref="NodeId.None"/> to end the lease.</param>
public sealed record RestartLeaseRecord(NodeId Holder) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.RestartLease;
}

/// <summary>
/// Removes a broker permanently, with its configs, its restart lease and the list of its replaced directories. Topic
/// deletions no longer wait for its confirmation.
/// </summary>
public sealed record UnregisterBrokerRecord(NodeId Node) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.UnregisterBroker;
}

/// <summary>Sets or removes per-broker or cluster-wide dynamic configs.</summary>
/// <param name="Node">The broker; <see cref="NodeId.None"/> for the cluster-wide default.</param>
/// <param name="Changes">At most one change per name. A null value removes the config.</param>
public sealed record SetBrokerConfigsRecord(NodeId Node, ImmutableArray<ConfigChange> Changes) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetBrokerConfigs;
}

/// <summary>Allocates the producer ids up to <paramref name="NextProducerId"/> (exclusive) to a broker.</summary>
/// <param name="Node">The broker; <see cref="NodeId.None"/> in a snapshot.</param>
/// <param name="NextProducerId">The first id that is still free afterwards.</param>
public sealed record AllocateProducerIdsRecord(NodeId Node, long NextProducerId) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.AllocateProducerIds;
}

/// <summary>
/// Sets the metadata group's desired voters. The group's leader then changes the Raft configuration to match.
/// </summary>
/// <param name="Nodes">The voters' broker ids; at least one.</param>
public sealed record MetadataVotersRecord(ImmutableSortedSet<int> Nodes) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.MetadataVoters;
}

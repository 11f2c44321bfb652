using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The cluster's metadata at one index of the metadata log. Immutable, and cheap to update through structural sharing.
/// A handler can use one image for a whole request while the next is being built.
/// </summary>
/// <remarks>
/// Invariants, maintained by record replay, which is the only code that creates images:
/// <list type="number">
/// <item><see cref="TopicsByName"/> and <see cref="TopicsById"/> hold the same topic objects.</item>
/// <item>An id is in at most one of <see cref="TopicsById"/> and <see cref="DeletedTopics"/>.</item>
/// <item>A topic has at least one partition and a partition at least one voter.</item>
/// <item><see cref="NextProducerId"/> never decreases.</item>
/// </list>
/// </remarks>
public sealed record MetadataImage
{
    /// <summary>No configs; compares names by ordinal.</summary>
    public static ImmutableSortedDictionary<string, string> NoConfigs { get; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>No quotas; compares names by ordinal.</summary>
    public static ImmutableSortedDictionary<string, double> NoQuotas { get; } =
        ImmutableSortedDictionary.Create<string, double>(StringComparer.Ordinal);

    /// <summary>The image before the first record.</summary>
    public static MetadataImage Empty { get; } = new();

    private MetadataImage() { }

    /// <summary>
    /// The cluster's RaftLog format level, which gates the entry kinds, records and frames that may be written. 0
    /// before bootstrap.
    /// </summary>
    public int FormatLevel { get; internal init; }

    /// <summary>True if the cluster was formed so that topics get three replicas by default.</summary>
    public bool ReplicatesByDefault { get; internal init; }

    /// <summary>The finalized feature levels by name; each level is at least 1.</summary>
    public ImmutableSortedDictionary<string, short> Features { get; internal init; } =
        ImmutableSortedDictionary.Create<string, short>(StringComparer.Ordinal);

    /// <summary>
    /// The finalized features epoch of ApiVersions, incremented on every feature change. -1 before the first feature is
    /// finalized.
    /// </summary>
    public long FeaturesEpoch { get; internal init; } = -1;

    /// <summary>
    /// The broker ids of the metadata group's desired voters, initially the seeds; empty until recorded. The group's
    /// Raft configuration determines the actual voters.
    /// </summary>
    public ImmutableSortedSet<int> MetadataVoters { get; internal init; } = [];

    /// <summary>The random ids that distinguish this log from any other continuation of its past states.</summary>
    public Lineage Lineage { get; internal init; } = Lineage.Empty;

    /// <summary>The registered brokers by id.</summary>
    public ImmutableSortedDictionary<int, BrokerImage> Brokers { get; internal init; } =
        ImmutableSortedDictionary<int, BrokerImage>.Empty;

    /// <summary>The data directories that have lost their broker id to another directory, each with that id.</summary>
    public ImmutableSortedDictionary<Guid, NodeId> ReplacedDirectories { get; internal init; } =
        ImmutableSortedDictionary<Guid, NodeId>.Empty;

    /// <summary>The registered broker that may stop at any time, or <see cref="NodeId.None"/>.</summary>
    public NodeId RestartLeaseHolder { get; internal init; } = NodeId.None;

    /// <summary>All topics in ordinal order of their names.</summary>
    public ImmutableSortedDictionary<string, TopicImage> TopicsByName { get; internal init; } =
        ImmutableSortedDictionary.Create<string, TopicImage>(StringComparer.Ordinal);

    /// <summary>The same topics by id.</summary>
    public ImmutableDictionary<Guid, TopicImage> TopicsById { get; internal init; } =
        ImmutableDictionary<Guid, TopicImage>.Empty;

    /// <summary>Deleted topics whose deletion some registered broker has not confirmed yet.</summary>
    public ImmutableDictionary<Guid, DeletedTopicImage> DeletedTopics { get; internal init; } =
        ImmutableDictionary<Guid, DeletedTopicImage>.Empty;

    /// <summary>The per-broker dynamic configs, by broker id.</summary>
    public ImmutableSortedDictionary<int, ImmutableSortedDictionary<string, string>> BrokerConfigs
    {
        get;
        internal init;
    } = ImmutableSortedDictionary<int, ImmutableSortedDictionary<string, string>>.Empty;

    /// <summary>The configs set dynamically for all brokers.</summary>
    public ImmutableSortedDictionary<string, string> DefaultBrokerConfigs { get; internal init; } = NoConfigs;

    /// <summary>The configs of the groups that set any, by group id.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> GroupConfigs
    {
        get;
        internal init;
    } = ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<string, string>>(StringComparer.Ordinal);

    /// <summary>The users that have SCRAM credentials, by name.</summary>
    public ImmutableSortedDictionary<string, UserImage> Users { get; internal init; } =
        ImmutableSortedDictionary.Create<string, UserImage>(StringComparer.Ordinal);

    /// <summary>
    /// The ACLs, sorted by <see cref="StandardAcl.Order"/>. Remains the same instance until an ACL changes.
    /// </summary>
    public ImmutableSortedSet<StandardAcl> Acls { get; internal init; } = ImmutableSortedSet.Create(StandardAcl.Order);

    /// <summary>The client quotas by entity, then by name (<see cref="QuotaKeys"/>).</summary>
    public ImmutableSortedDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>> Quotas
    {
        get;
        internal init;
    } = ImmutableSortedDictionary.Create<QuotaEntity, ImmutableSortedDictionary<string, double>>(QuotaEntity.Order);

    /// <summary>The first producer id that no broker has been given yet.</summary>
    public long NextProducerId { get; internal init; }

    /// <summary>The cluster's identity in its object store; null until a controller has had an object store.</summary>
    public BackupImage? Backup { get; internal init; }

    /// <summary>Changes with each rollback and metadata recovery; empty before the first.</summary>
    public Guid RecoveryId { get; internal init; }

    /// <summary>The newest ids of the schema registry, oldest first. Some may be missing.</summary>
    public ImmutableArray<RecentSchemaId> RecentSchemaIds { get; internal init; } = [];

    /// <summary>The mirrors, by the name of their source.</summary>
    public ImmutableSortedDictionary<string, MirrorImage> Mirrors { get; internal init; } =
        ImmutableSortedDictionary.Create<string, MirrorImage>(StringComparer.Ordinal);

    /// <summary>
    /// An index of the topic names that contain a dot or an underscore. The key is the name with its dots replaced by
    /// underscores.
    /// </summary>
    internal ImmutableDictionary<string, ImmutableSortedSet<string>> NamesByNormalizedName { get; init; } =
        ImmutableDictionary.Create<string, ImmutableSortedSet<string>>(StringComparer.Ordinal);

    /// <summary>Finds a topic by name.</summary>
    public bool TryGetTopic(string name, [NotNullWhen(true)] out TopicImage? topic) =>
        TopicsByName.TryGetValue(name, out topic);

    /// <summary>Finds a topic by id.</summary>
    public bool TryGetTopic(Guid id, [NotNullWhen(true)] out TopicImage? topic) =>
        TopicsById.TryGetValue(id, out topic);

    /// <summary>Finds the current Raft group for a topic name and partition.</summary>
    public bool TryGetGroup(TopicPartition name, out RaftGroupId group)
    {
        group = default;
        if (!TryGetTopic(name.Topic, out var topic) || (uint)name.Partition >= (uint)topic.Partitions.Length)
            return false;
        group = topic.GroupOf(name.Partition);
        return true;
    }

    /// <summary>Finds a partition by its group.</summary>
    public bool TryGetPartition(RaftGroupId group, [NotNullWhen(true)] out PartitionImage? partition)
    {
        partition =
            TopicsById.TryGetValue(group.TopicId, out var topic)
            && (uint)group.Partition < (uint)topic.Partitions.Length
                ? topic.Partitions[group.Partition]
                : null;
        return partition is not null;
    }

    /// <summary>
    /// Returns the partitions that are new or changed. A change to a topic itself counts for all its partitions.
    /// </summary>
    public IEnumerable<(TopicImage Topic, PartitionImage Partition)> PartitionsChangedSince(MetadataImage earlier)
    {
        foreach (var topic in TopicsById.Values)
        {
            if (earlier.TryGetTopic(topic.Id, out var old) && ReferenceEquals(old, topic))
                continue;
            var known = old is not null && old with { Partitions = topic.Partitions } == topic ? old.Partitions : [];
            for (var i = 0; i < topic.Partitions.Length; i++)
            {
                if (i >= known.Length || !ReferenceEquals(known[i], topic.Partitions[i]))
                    yield return (topic, topic.Partitions[i]);
            }
        }
    }

    /// <summary>Lists a source's mirrored and recently promoted topics, by name.</summary>
    public IEnumerable<TopicImage> TopicsOfMirror(string source) =>
        TopicsByName.Values.Where(topic => topic.Mirror?.Source == source);

    /// <summary>Finds a registered broker.</summary>
    public bool TryGetBroker(NodeId id, [NotNullWhen(true)] out BrokerImage? broker) =>
        Brokers.TryGetValue(id.Value, out broker);

    /// <summary>
    /// True if the replica's broker is registered, unfenced and still has the same data directory. With a new
    /// directory, the broker has lost the replica.
    /// </summary>
    public bool IsReplicaLive(ReplicaIdentity replica) =>
        TryGetBroker(replica.Node, out var broker)
        && !broker.IsFenced
        && replica.NodeUuid == (replica.IsWitness ? WitnessId.Of(broker.NodeUuid) : broker.NodeUuid);

    /// <summary>
    /// A topic whose name differs from <paramref name="name"/> only by dots and underscores; null when there is none.
    /// Topics of exactly that name do not count.
    /// </summary>
    public string? FindCollision(string name) =>
        NamesByNormalizedName.TryGetValue(TopicNames.Normalize(name), out var names)
            ? names.FirstOrDefault(other => other != name)
            : null;

    /// <summary>A config set dynamically for one broker, or null.</summary>
    public string? FindBrokerConfig(NodeId broker, string name) =>
        BrokerConfigs.TryGetValue(broker.Value, out var configs) ? configs.GetValueOrDefault(name) : null;

    /// <summary>Returns the configs that a group sets.</summary>
    public ImmutableSortedDictionary<string, string> ConfigsOfGroup(string groupId) =>
        GroupConfigs.GetValueOrDefault(groupId, NoConfigs);
}

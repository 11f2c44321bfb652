using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>The topics that a restore creates, and where their records are.</summary>
/// <param name="Topics">The topics, with the ids, names and configs that they get.</param>
/// <param name="Defaults">The source's topic defaults, by config name; empty if the backup lacks them.</param>
/// <param name="Plan">The key of the object that lists the manifests.</param>
/// <param name="Origins">For each restored topic, the backups and topic ids whose objects it lists.</param>
public sealed record RestoreOrder(
    IReadOnlyList<NewTopic> Topics,
    IReadOnlyDictionary<string, string> Defaults,
    string Plan,
    IReadOnlyCollection<(Guid Topic, string BackupId, Guid Origin)> Origins
)
{
    /// <summary>The branch with which each restored partition starts.</summary>
    public ImmutableArray<(RaftGroupId Group, Branch Branch)> Branches { get; init; } = [];

    /// <summary>The controller's wall clock, in Unix ms.</summary>
    public long NowMs { get; init; }
}

/// <summary>What an empty cluster has before a restore, and keeps.</summary>
/// <param name="AuditTopic">The audit topic. The backup's topic of that name is renamed.</param>
/// <param name="Administrator">The bootstrap administrator, whom a restored user of that name would override.</param>
public sealed record RestoreTarget(string? AuditTopic, string? Administrator);

/// <summary>The outcome of a restore's decision.</summary>
/// <param name="Result">The error, if any.</param>
/// <param name="KeptDefaults">The source's defaults that differ here, and so become configs of the topics.</param>
public sealed record RestoreResult(MetadataResult Result, ImmutableSortedDictionary<string, string> KeptDefaults);

/// <summary>The controller's decisions that create topics from a backup (ADR 0035).</summary>
public static class RestoreDecisions
{
    /// <summary>Skips the producer ids that the source may have allocated after it uploaded its metadata.</summary>
    private const long SkippedProducerIds = 1_000_000_000;

    private const string NewClusterAdvice =
        "A restore needs a new cluster: stop the clients, and start the brokers with empty data directories."
        + " To add one topic to this cluster: raftlog topic restore";

    private const string RegistryConflict =
        "A client has written to this cluster's schema registry, whose ids may have other meanings in the backup."
        + " Stop the clients, and start the brokers with empty data directories."
        + $" To keep this cluster's schemas instead of the backup's, add --exclude {TopicNames.Schemas}.";

    /// <summary>Returns the values of the configs that a topic inherits from its brokers.</summary>
    public static ImmutableSortedDictionary<string, string> DefaultsOf(ConfigLookup lookup, MetadataImage image) =>
        (
            from definition in TopicConfigs.Registry.Definitions
            let value = lookup.TopicConfig(image, topic: null, definition).Value
            where !definition.Synonyms.IsEmpty && value is not null
            select KeyValuePair.Create(definition.Name, value)
        ).ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>Atomically adds a backup's topics, and everything else that does not describe its brokers.</summary>
    /// <param name="machine">The controller's state.</param>
    /// <param name="lookup">The controller's configs.</param>
    /// <param name="sourceId">The backup id.</param>
    /// <param name="source">The metadata in the backup.</param>
    /// <param name="target">What the cluster keeps.</param>
    /// <param name="takenOver">The backups that the cluster takes over.</param>
    public static Decision<RestoreResult> RestoreCluster(
        MetadataMachine machine,
        ConfigLookup lookup,
        string sourceId,
        MetadataImage source,
        RestoreOrder order,
        RestoreTarget target,
        IEnumerable<string> takenOver
    )
    {
        var image = machine.Image;
        if (CheckEmpty(image, target) is { } problem)
            return Reject(ErrorCode.TopicAlreadyExists, problem);
        if (
            image.TopicsByName.ContainsKey(TopicNames.Schemas)
            && order.Topics.Any(static each => each.Name == TopicNames.Schemas)
        )
            return Reject(ErrorCode.TopicAlreadyExists, RegistryConflict);
        if (order.Topics.FirstOrDefault(topic => image.DeletedTopics.ContainsKey(topic.Id)) is { } deleted)
            return Reject(
                ErrorCode.TopicAlreadyExists,
                $"The backup's topic '{deleted.Name}' was deleted in this cluster, and its id cannot be reused. {NewClusterAdvice}"
            );

        var taken = order.Topics.Select(static topic => topic.Name).Concat(image.TopicsByName.Keys).ToHashSet();
        var renamed = order.Topics.Select(topic =>
            image.TopicsByName.ContainsKey(topic.Name) ? topic with { Name = FindFreeName(topic.Name, taken) } : topic
        );
        return Create(
            machine,
            lookup,
            [.. MetadataSnapshot.RecordsOf(SettingsOf(source, image, target))],
            order with
            {
                Topics = [.. renamed],
            },
            backup => backup with { RestoredFrom = sourceId, TakenOver = [.. backup.TakenOver.Union(takenOver)] }
        );
    }

    /// <summary>
    /// Adds topics to a running cluster, and atomically deletes the topic that they replace, if any. The logs of its
    /// partitions in <paramref name="notUploaded"/> are kept.
    /// </summary>
    public static Decision<RestoreResult> RestoreTopics(
        MetadataMachine machine,
        ConfigLookup lookup,
        RestoreOrder order,
        Guid? replaced,
        IEnumerable<int> notUploaded
    )
    {
        List<MetadataRecord> records = [];
        if (replaced is { } id)
        {
            var (deleted, results) = machine.DecideDeleteTopics([new TopicToDelete(null, id)]);
            if (results[0] is { Error: not ErrorCode.None } failed)
                return Reject(failed.Error, $"The existing topic cannot be replaced: {failed.Message}");
            ImmutableArray<int> kept = [.. notUploaded];
            records.AddRange(
                deleted.Select(each => each is DeleteTopicRecord topic ? topic with { KeptPartitions = kept } : each)
            );
            var existing = machine.Image.TopicsById[id];
            order = order with
            {
                Branches =
                [
                    .. order.Branches.Select(row =>
                        (row.Group, row.Branch.Replacing(existing.BranchOf(row.Group.Partition)))
                    ),
                ],
            };
        }

        return Create(machine, lookup, records, order, static backup => backup);
    }

    /// <summary>Returns the reason that a cluster cannot be restored into, or null.</summary>
    public static string? CheckEmpty(MetadataImage image, RestoreTarget target)
    {
        if (image.Backup?.RestoredFrom is { } earlier)
            return $"This cluster was already restored from backup {earlier}. {NewClusterAdvice}";
        return
            image.TopicsByName.Keys.FirstOrDefault(name =>
                name != target.AuditTopic && name is not (TopicNames.TransactionState or TopicNames.Schemas)
            )
                is { } existing
            ? $"This cluster already has topic '{existing}'. {NewClusterAdvice}"
            : null;
    }

    private static Decision<RestoreResult> Create(
        MetadataMachine machine,
        ConfigLookup lookup,
        List<MetadataRecord> records,
        RestoreOrder order,
        Func<BackupImage, BackupImage> amend
    )
    {
        var image = MetadataReplay.Apply(machine.Image, records);
        if (image.Backup is not { Revision.Number: > 0 } backup)
            return Reject(ErrorCode.NotController, "The controller has not uploaded the metadata yet. Retry.");
        records.Add(new BackupRecord(amend(WithTopics(BackupDecisions.WithCounts(backup, image), order))));

        var own = DefaultsOf(lookup, image);
        var kept = order
            .Defaults.Where(each => own.TryGetValue(each.Key, out var value) && value != each.Value)
            .ToImmutableSortedDictionary(StringComparer.Ordinal);
        var capacity = new BrokerCapacity(image, machine.Limits);
        foreach (var topic in order.Topics)
        {
            var wanted = topic with
            {
                ReplicationFactor = (short)Math.Min(topic.ReplicationFactor, image.Brokers.Count),
                Configs = TopicNames.IsInternal(topic.Name) ? topic.Configs : [.. WithDefaults(topic.Configs, kept)],
            };
            var (created, results) = new TopicCreation(image, lookup, capacity).Decide([wanted], validateOnly: false);
            if (results[0] is { Error: not ErrorCode.None } failed)
            {
                var origin = kept.IsEmpty
                    ? ""
                    : $" It keeps these topicDefaults of the backup's cluster, unless this cluster has them too: {string.Join(", ", kept.Select(static each => $"{each.Key}={each.Value}"))}.";
                return Reject(failed.Error, $"Topic '{topic.Name}' cannot be created: {failed.Message}{origin}");
            }

            records.AddRange(created);
            image = MetadataReplay.Apply(image, created);
        }

        if (!order.Branches.IsEmpty)
            records.Add(new BranchesRecord(order.Branches));
        var restored = order.Topics.Select(topic => image.TopicsById[topic.Id]);
        records.AddRange(ClusterDecisions.RecordRecoveryTime(image, restored, order.NowMs));
        return new([.. records], new RestoreResult(MetadataResult.Done, kept));
    }

    private static string FindFreeName(string name, HashSet<string> taken) =>
        Enumerable
            .Range(1, taken.Count + 1)
            .Select(count => count == 1 ? $"{name}.restored" : $"{name}.restored-{count}")
            .First(each => !taken.Contains(each));

    /// <summary>
    /// An inherited local retention may exceed the total retention, but a topic's own config may not.
    /// </summary>
    private static IEnumerable<KeyValuePair<string, string?>> WithDefaults(
        IEnumerable<KeyValuePair<string, string?>> own,
        ImmutableSortedDictionary<string, string> defaults
    )
    {
        var merged = defaults.SetItems(own.Select(static each => KeyValuePair.Create(each.Key, each.Value ?? "")));
        return (defaults.IsEmpty ? merged : TieringConfigRules.WithLocalRetentionCapped(merged)).Select(
            static each => new KeyValuePair<string, string?>(each.Key, each.Value)
        );
    }

    private static BackupImage WithTopics(BackupImage backup, RestoreOrder order) =>
        BackupDecisions.WithSources(backup, order) with
        {
            RestoredTopics = backup.RestoredTopics.SetItems(
                order.Topics.Select(topic =>
                    KeyValuePair.Create(topic.Id, new RestoredTopic(order.Plan, topic.Partitions))
                )
            ),
        };

    /// <summary>
    /// Removes what belongs to the source's brokers, and what the new cluster already has. New kinds of metadata are
    /// therefore restored unless they are listed here.
    /// </summary>
    private static MetadataImage SettingsOf(MetadataImage source, MetadataImage image, RestoreTarget target) =>
        source with
        {
            FormatLevel = 0,
            Features = source.Features.Clear(),
            FeaturesEpoch = -1,
            MetadataVoters = [],
            Brokers = source.Brokers.Clear(),
            BrokerConfigs = source.BrokerConfigs.Clear(),
            ReplacedDirectories = source.ReplacedDirectories.Clear(),
            RestartLeaseHolder = NodeId.None,
            TopicsByName = source.TopicsByName.Clear(),
            TopicsById = source.TopicsById.Clear(),
            DeletedTopics = source.DeletedTopics.Clear(),
            Backup = null,
            Mirrors = source.Mirrors.Clear(),
            Users = source.Users.RemoveRange(image.Users.Keys.Append(target.Administrator).OfType<string>()),
            Acls = source.Acls.Except(image.Acls),
            NextProducerId = Math.Max(source.NextProducerId, image.NextProducerId) + SkippedProducerIds,
        };

    private static Decision<RestoreResult> Reject(ErrorCode error, string message) =>
        new([], new RestoreResult(new MetadataResult(error, message), ImmutableSortedDictionary<string, string>.Empty));
}

using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>The controller's decisions for backup and restore (ADR 0035).</summary>
public static class BackupDecisions
{
    /// <summary>Skips the producer ids that the source may have allocated after it uploaded its metadata.</summary>
    private const long SkippedProducerIds = 1_000_000_000;

    private const string RegistryConflict =
        "A client has written to this cluster's schema registry, whose ids may have other meanings in the backup."
        + " Stop the clients, and start the brokers with empty data directories."
        + $" To keep this cluster's schemas instead of the backup's, add --exclude {TopicNames.Schemas}.";

    /// <summary>Gives the cluster its backup id, unless it has one or some broker cannot read catalogs.</summary>
    public static Decision<MetadataResult> Begin(MetadataImage image, string id) =>
        new(
            image.Backup is null && image.FormatLevel >= ClusterFeatures.TieringLevel
                ? [new BackupRecord(new BackupImage(id))]
                : [],
            MetadataResult.Done
        );

    /// <summary>Lets the cluster delete objects in the backups of earlier clusters.</summary>
    public static Decision<MetadataResult> TakeOver(MetadataImage image, IEnumerable<string> ids) =>
        new(
            image.Backup is { } backup
                ? [new BackupRecord(backup with { TakenOver = [.. backup.TakenOver.Union(ids)] })]
                : [],
            MetadataResult.Done
        );

    /// <summary>Atomically adds a backup's topics, and everything else that does not describe its brokers.</summary>
    /// <param name="machine">The controller's state.</param>
    /// <param name="lookup">The controller's configs.</param>
    /// <param name="source">The metadata in the backup.</param>
    /// <param name="backup">The cluster's backup state after the restore, which selects the topics.</param>
    /// <param name="auditTopic">
    /// A topic that an empty cluster may have. The backup's topic of that name is renamed.
    /// </param>
    public static Decision<MetadataResult> Restore(
        MetadataMachine machine,
        ConfigLookup lookup,
        MetadataImage source,
        BackupImage backup,
        string? auditTopic
    )
    {
        var image = machine.Image;
        if (CheckEmpty(image, auditTopic) is { } problem)
            return new([], new MetadataResult(ErrorCode.TopicAlreadyExists, problem));

        List<MetadataRecord> records =
        [
            .. MetadataSnapshot.RecordsOf(SettingsOf(source, image)),
            new BackupRecord(backup),
        ];
        image = MetadataReplay.Apply(image, records);
        var limit = new ReplicaLimit(image, machine.ReplicasPerBrokerMax);
        foreach (var topic in source.TopicsByName.Values.Where(topic => backup.RestoredTopics.Contains(topic.Id)))
        {
            if (topic.Name == TopicNames.Schemas && image.TopicsByName.ContainsKey(topic.Name))
                return new([], new MetadataResult(ErrorCode.TopicAlreadyExists, RegistryConflict));
            var wanted = new NewTopic
            {
                Name = image.TopicsByName.ContainsKey(topic.Name) ? topic.Name + ".restored" : topic.Name,
                Id = topic.Id,
                Partitions = topic.Partitions.Length,
                ReplicationFactor = (short)Math.Min(topic.ReplicationFactor, image.Brokers.Count),
                Configs =
                [
                    .. topic.Configs.Select(static config => new KeyValuePair<string, string?>(
                        config.Key,
                        config.Value
                    )),
                ],
            };
            var (created, results) = new TopicCreation(image, lookup, limit).Decide([wanted], validateOnly: false);
            if (results[0] is { Error: not ErrorCode.None } failed)
                return new(
                    [],
                    new MetadataResult(failed.Error, $"Topic '{topic.Name}' cannot be created: {failed.Message}")
                );
            records.AddRange(created);
            image = MetadataReplay.Apply(image, created);
        }

        return new([.. records], MetadataResult.Done);
    }

    /// <summary>Returns the reason that a cluster cannot be restored into, or null.</summary>
    public static string? CheckEmpty(MetadataImage image, string? auditTopic)
    {
        const string Advice =
            "A restore needs a new cluster: stop the clients, and start the brokers with empty data directories.";
        if (image.Backup?.RestoredFrom is { } earlier)
            return $"This cluster was already restored from backup {earlier}. {Advice}";
        return
            image.TopicsByName.Keys.FirstOrDefault(name =>
                name != auditTopic && name is not (TopicNames.TransactionState or TopicNames.Schemas)
            )
                is { } existing
            ? $"This cluster already has topic '{existing}'. {Advice}"
            : null;
    }

    /// <summary>
    /// Removes what belongs to the source's brokers, and what the new cluster already has. New kinds of metadata are
    /// therefore restored unless they are listed here.
    /// </summary>
    private static MetadataImage SettingsOf(MetadataImage source, MetadataImage target) =>
        source with
        {
            FormatLevel = 0,
            Features = source.Features.Clear(),
            FeaturesEpoch = -1,
            MetadataVoters = [],
            Brokers = source.Brokers.Clear(),
            BrokerConfigs = source.BrokerConfigs.Clear(),
            TopicsByName = source.TopicsByName.Clear(),
            TopicsById = source.TopicsById.Clear(),
            DeletedTopics = source.DeletedTopics.Clear(),
            Backup = null,
            Users = source.Users.RemoveRange(target.Users.Keys),
            Acls = source.Acls.Except(target.Acls),
            NextProducerId = Math.Max(source.NextProducerId, target.NextProducerId) + SkippedProducerIds,
        };
}

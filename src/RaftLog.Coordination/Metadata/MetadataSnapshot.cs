using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// A snapshot is a minimal list of records that rebuilds the image from scratch. Snapshots and the log thus share one
/// format and reader, and an old broker stops at an unknown record in a snapshot just as it does in the log.
/// </summary>
internal static class MetadataSnapshot
{
    /// <summary>Returns all records of an image in a deterministic order.</summary>
    public static List<MetadataRecord> Of(MetadataImage image) =>
        image.Lineage.Length == 0 ? RecordsOf(image) : [.. RecordsOf(image), new ExtendLineageRecord(image.Lineage)];

    /// <summary>Returns the records that another cluster may replay, which excludes the lineage of this log.</summary>
    public static List<MetadataRecord> RecordsOf(MetadataImage image)
    {
        var records = new List<MetadataRecord>();
        if (image.FormatLevel > 0)
            records.Add(new FormatLevelRecord(image.FormatLevel) { ReplicatesByDefault = image.ReplicatesByDefault });
        foreach (var (name, level) in image.Features)
            records.Add(new FeatureLevelRecord(name, level, image.FeaturesEpoch));
        // Preserve the epoch even if every feature has been disabled.
        if (image.Features.IsEmpty && image.FeaturesEpoch >= 0)
            records.Add(new FeatureLevelRecord("", 0, image.FeaturesEpoch));
        if (!image.MetadataVoters.IsEmpty)
            records.Add(new MetadataVotersRecord(image.MetadataVoters));
        foreach (var broker in image.Brokers.Values)
            records.Add(new RegisterBrokerRecord(broker));
        foreach (var (nodeUuid, node) in image.ReplacedDirectories)
            records.Add(new ReplacedDirectoryRecord(node, nodeUuid));
        if (!image.RestartLeaseHolder.IsNone)
            records.Add(new RestartLeaseRecord(image.RestartLeaseHolder));
        foreach (var user in image.Users.Values)
        {
            records.AddRange(
                user.Credentials.Select(row => new SetScramCredentialRecord(user.Name, row.Mechanism, row.Credential))
            );
        }

        records.AddRange(image.Acls.Select(static rule => new AddAclRecord(rule)));
        foreach (var (entity, quotas) in image.Quotas)
        {
            records.Add(
                new SetQuotasRecord(entity, [.. quotas.Select(static quota => new QuotaChange(quota.Key, quota.Value))])
            );
        }

        AddConfigs(records, NodeId.None, image.DefaultBrokerConfigs);
        foreach (var (node, configs) in image.BrokerConfigs)
            AddConfigs(records, new NodeId(node), configs);
        foreach (var (groupId, configs) in image.GroupConfigs)
            records.Add(new SetGroupConfigsRecord(groupId, Changes(configs)));
        records.AddRange(image.Mirrors.Values.Select(static mirror => new SetMirrorRecord(mirror)));
        foreach (var topic in image.TopicsByName.Values)
        {
            var partitions = topic.Partitions.Select(static partition => partition.InitialVoters);
            records.Add(new CreateTopicRecord(topic.Name, topic.Id, topic.IsInternal, [.. partitions]));
            if (!topic.Configs.IsEmpty)
                records.Add(new SetTopicConfigsRecord(topic.Id, Changes(topic.Configs)));
            if (topic.Mirror is not null)
                records.Add(new SetTopicMirrorRecord(topic.Id, topic.Mirror));
            if (topic.RecoveredAtMs is { } recoveredAtMs)
                records.Add(new TopicRecoveryRecord(topic.Id, recoveredAtMs));
            if (!topic.Branches.IsEmpty)
                records.Add(
                    new BranchesRecord([.. topic.Branches.Select(each => (topic.GroupOf(each.Key), each.Value))])
                );
            AddPartitions(records, topic);
        }

        foreach (var topic in image.DeletedTopics.Values.OrderBy(static topic => topic.Id))
        {
            records.Add(new RetainDeletedTopicRecord(topic));
        }

        if (image.Backup is { } backup)
            records.Add(new BackupRecord(backup));
        if (image.RecoveryId != Guid.Empty)
            records.Add(new RecoveryRecord(image.RecoveryId));
        records.AddRange(image.RecentSchemaIds.Select(static each => new SchemaIdRecord(each)));
        if (image.NextProducerId > 0)
            records.Add(new AllocateProducerIdsRecord(NodeId.None, image.NextProducerId));
        return records;
    }

    private static void AddPartitions(List<MetadataRecord> records, TopicImage topic)
    {
        // An assignment that differs from the initial voters is encoded as a completed reassignment.
        var moved = topic.Partitions.Where(static p => !p.Assignment.SequenceEqual(p.InitialVoters)).ToList();
        if (moved.Count > 0)
        {
            records.Add(
                new SetTargetsRecord([.. moved.Select(p => new PartitionTarget(topic.GroupOf(p.Index), p.Assignment))])
            );
            records.Add(
                new ClearTargetsRecord([
                    .. moved.Select(p => new EndedReassignment(topic.GroupOf(p.Index), IsReached: true)),
                ])
            );
        }

        var moving = topic.Partitions.Where(static p => p.HasTarget).ToList();
        if (moving.Count > 0)
        {
            records.Add(
                new SetTargetsRecord([.. moving.Select(p => new PartitionTarget(topic.GroupOf(p.Index), p.Target))])
            );
        }

        var survived = topic.Partitions.Where(static p => p.Survivor is not null).ToList();
        if (survived.Count > 0)
        {
            records.Add(
                new SurvivorsRecord([.. survived.Select(p => new SurvivorRow(topic.GroupOf(p.Index), p.Survivor!))])
            );
        }

        var reported = topic.Partitions.Where(static p => p.State.IsReported).ToList();
        if (reported.Count > 0)
        {
            records.Add(
                new PartitionStatesRecord([
                    .. reported.Select(p => new PartitionStateRow(topic.GroupOf(p.Index), p.State)),
                ])
            );
        }
    }

    private static void AddConfigs(
        List<MetadataRecord> records,
        NodeId node,
        ImmutableSortedDictionary<string, string> configs
    )
    {
        if (!configs.IsEmpty)
            records.Add(new SetBrokerConfigsRecord(node, Changes(configs)));
    }

    private static ImmutableArray<ConfigChange> Changes(ImmutableSortedDictionary<string, string> configs) =>
        [.. configs.Select(static config => new ConfigChange(config.Key, config.Value))];
}

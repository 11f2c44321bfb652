using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// Applies records to images; the only code that creates images. Every record from a decision can be applied. A record
/// that is inconsistent with the image means that replicas have diverged, and stops this replica.
/// </summary>
internal static class MetadataReplay
{
    public static MetadataImage Apply(MetadataImage image, MetadataRecord record)
    {
        return record switch
        {
            FormatLevelRecord r => SetFormatLevel(image, r),
            FeatureLevelRecord r => SetFeatureLevel(image, r),
            RegisterBrokerRecord r => image with { Brokers = image.Brokers.SetItem(r.Broker.Id.Value, r.Broker) },
            ExtendLineageRecord r => image with { Lineage = image.Lineage.Append(r.Added) },
            FenceBrokerRecord r => Fence(image, r),
            UnregisterBrokerRecord r => Unregister(image, r),
            CreateTopicRecord r => Create(image, r),
            AddPartitionsRecord r => Add(image, r),
            DeleteTopicRecord r => Delete(image, r),
            ConfirmTopicDeletionsRecord r => Confirm(image, r.Node, r.TopicIds),
            SetTopicConfigsRecord r => SetTopicConfigs(image, r),
            SetBrokerConfigsRecord r => SetBrokerConfigs(image, r),
            SetGroupConfigsRecord r => SetGroupConfigs(image, r),
            AllocateProducerIdsRecord r => Allocate(image, r),
            RetainDeletedTopicRecord r => Retain(image, r.Topic),
            PartitionStatesRecord r => PartitionReplay.Apply(image, r),
            SetTargetsRecord r => PartitionReplay.Apply(image, r),
            ClearTargetsRecord r => PartitionReplay.Apply(image, r),
            SurvivorsRecord r => PartitionReplay.Apply(image, r),
            MetadataVotersRecord r => image with { MetadataVoters = r.Nodes },
            BackupRecord r => image with { Backup = r.Backup },
            BackupRevisionRecord r => image with
            {
                Backup = image.Backup is { } backup ? backup with { Revision = r.Revision } : null,
            },
            SetScramCredentialRecord r => SetCredential(image, r),
            DeleteScramCredentialRecord r => DeleteCredential(image, r),
            AddAclRecord r => Add(image, r),
            DeleteAclRecord r => Delete(image, r),
            SetQuotasRecord r => SetQuotas(image, r),
            SetMirrorRecord r => image with { Mirrors = image.Mirrors.SetItem(r.Mirror.Source, r.Mirror) },
            RemoveMirrorRecord r => image with { Mirrors = image.Mirrors.Remove(r.Source) },
            SetTopicMirrorRecord r => SetTopicMirror(image, r),
            BranchesRecord r => PartitionReplay.Apply(image, r),
            RecoveryRecord r => image with { RecoveryId = r.Id },
            TopicRecoveryRecord r => SetRecoveryTime(image, r),
            SchemaIdRecord r => image with
            {
                RecentSchemaIds = [.. image.RecentSchemaIds.Append(r.Assigned).TakeLast(RecentSchemaId.CountMax)],
            },
            RestartLeaseRecord r => image with { RestartLeaseHolder = r.Holder },
            ReplacedDirectoryRecord r => image with
            {
                ReplacedDirectories = image.ReplacedDirectories.SetItem(r.NodeUuid, r.Node),
            },
        };
    }

    public static MetadataImage Apply(MetadataImage image, IEnumerable<MetadataRecord> records) =>
        records.Aggregate(image, Apply);

    private static MetadataImage SetFormatLevel(MetadataImage image, FormatLevelRecord record)
    {
        Invariant.Check(record.Level > image.FormatLevel);
        return image with
        {
            FormatLevel = record.Level,
            ReplicatesByDefault = image.ReplicatesByDefault || record.ReplicatesByDefault,
        };
    }

    private static MetadataImage SetFeatureLevel(MetadataImage image, FeatureLevelRecord record)
    {
        Invariant.Check(record.Epoch >= image.FeaturesEpoch);
        return image with
        {
            Features =
                record.Level == 0
                    ? image.Features.Remove(record.Name)
                    : image.Features.SetItem(record.Name, record.Level),
            FeaturesEpoch = record.Epoch,
        };
    }

    private static MetadataImage Fence(MetadataImage image, FenceBrokerRecord record)
    {
        Invariant.Check(image.Brokers.ContainsKey(record.Node.Value));
        var broker = image.Brokers[record.Node.Value] with { IsFenced = record.IsFenced };
        return image with { Brokers = image.Brokers.SetItem(record.Node.Value, broker) };
    }

    private static MetadataImage Unregister(MetadataImage image, UnregisterBrokerRecord record)
    {
        Invariant.Check(image.Brokers.ContainsKey(record.Node.Value));
        var without = image with
        {
            Brokers = image.Brokers.Remove(record.Node.Value),
            BrokerConfigs = image.BrokerConfigs.Remove(record.Node.Value),
            ReplacedDirectories = image.ReplacedDirectories.RemoveRange(
                image.ReplacedDirectories.Where(each => each.Value == record.Node).Select(static each => each.Key)
            ),
            RestartLeaseHolder = image.RestartLeaseHolder == record.Node ? NodeId.None : image.RestartLeaseHolder,
        };
        return Confirm(without, record.Node, image.DeletedTopics.Keys);
    }

    private static MetadataImage Create(MetadataImage image, CreateTopicRecord record)
    {
        Invariant.Check(!image.TopicsByName.ContainsKey(record.Name));
        Invariant.Check(!image.TopicsById.ContainsKey(record.Id) && !image.DeletedTopics.ContainsKey(record.Id));
        Invariant.Check(!record.Partitions.IsEmpty);
        var topic = new TopicImage
        {
            Id = record.Id,
            Name = record.Name,
            IsInternal = record.IsInternal,
            Partitions = [.. record.Partitions.Select(static (voters, index) => new PartitionImage(index, voters))],
        };
        return Put(image, topic) with { NamesByNormalizedName = WithName(image.NamesByNormalizedName, record.Name) };
    }

    private static MetadataImage Add(MetadataImage image, AddPartitionsRecord record)
    {
        Invariant.Check(image.TopicsById.ContainsKey(record.TopicId));
        var topic = image.TopicsById[record.TopicId];
        Invariant.Check(topic.Partitions.Length == record.FirstPartition);
        var added = record.Partitions.Select(
            (voters, index) => new PartitionImage(record.FirstPartition + index, voters)
        );
        return Put(image, topic with { Partitions = topic.Partitions.AddRange(added) });
    }

    private static MetadataImage Delete(MetadataImage image, DeleteTopicRecord record)
    {
        Invariant.Check(image.TopicsById.TryGetValue(record.TopicId, out var topic) && topic.Name == record.Name);
        var without = image with
        {
            TopicsByName = image.TopicsByName.Remove(record.Name),
            TopicsById = image.TopicsById.Remove(record.TopicId),
            NamesByNormalizedName = WithoutName(image.NamesByNormalizedName, record.Name),
        };
        return Retain(
            without,
            new DeletedTopicImage
            {
                Id = record.TopicId,
                Name = record.Name,
                AwaitedBrokers = [.. image.Brokers.Keys],
                KeptPartitions = record.KeptPartitions,
            }
        );
    }

    /// <summary>Tracks a deleted topic, unless no broker has to confirm the deletion.</summary>
    private static MetadataImage Retain(MetadataImage image, DeletedTopicImage topic)
    {
        Invariant.Check(!image.TopicsById.ContainsKey(topic.Id) && !image.DeletedTopics.ContainsKey(topic.Id));
        return topic.AwaitedBrokers.IsEmpty
            ? image
            : image with
            {
                DeletedTopics = image.DeletedTopics.Add(topic.Id, topic),
            };
    }

    private static MetadataImage Confirm(MetadataImage image, NodeId node, IEnumerable<Guid> topicIds)
    {
        var deleted = image.DeletedTopics;
        foreach (var id in topicIds)
        {
            if (!deleted.TryGetValue(id, out var topic))
                continue;
            var awaited = topic.AwaitedBrokers.Remove(node.Value);
            deleted = awaited.IsEmpty
                ? deleted.Remove(id)
                : deleted.SetItem(id, topic with { AwaitedBrokers = awaited });
        }

        return image with
        {
            DeletedTopics = deleted,
        };
    }

    private static MetadataImage SetTopicConfigs(MetadataImage image, SetTopicConfigsRecord record)
    {
        Invariant.Check(image.TopicsById.ContainsKey(record.TopicId));
        var topic = image.TopicsById[record.TopicId];
        return Put(image, topic with { Configs = WithChanges(topic.Configs, record.Changes) });
    }

    private static MetadataImage SetTopicMirror(MetadataImage image, SetTopicMirrorRecord record)
    {
        Invariant.Check(image.TopicsById.ContainsKey(record.TopicId));
        return Put(image, image.TopicsById[record.TopicId] with { Mirror = record.Mirror });
    }

    private static MetadataImage SetRecoveryTime(MetadataImage image, TopicRecoveryRecord record)
    {
        Invariant.Check(image.TopicsById.ContainsKey(record.TopicId));
        return Put(image, image.TopicsById[record.TopicId] with { RecoveredAtMs = record.AtMs });
    }

    private static MetadataImage SetBrokerConfigs(MetadataImage image, SetBrokerConfigsRecord record)
    {
        if (record.Node.IsNone)
        {
            return image with { DefaultBrokerConfigs = WithChanges(image.DefaultBrokerConfigs, record.Changes) };
        }

        var before = image.BrokerConfigs.GetValueOrDefault(record.Node.Value, MetadataImage.NoConfigs);
        var after = WithChanges(before, record.Changes);
        return image with
        {
            BrokerConfigs = after.IsEmpty
                ? image.BrokerConfigs.Remove(record.Node.Value)
                : image.BrokerConfigs.SetItem(record.Node.Value, after),
        };
    }

    private static MetadataImage SetGroupConfigs(MetadataImage image, SetGroupConfigsRecord record)
    {
        var others = image.GroupConfigs.Remove(record.GroupId);
        var after = WithChanges(image.ConfigsOfGroup(record.GroupId), record.Changes);
        return image with { GroupConfigs = after.IsEmpty ? others : others.Add(record.GroupId, after) };
    }

    private static MetadataImage Allocate(MetadataImage image, AllocateProducerIdsRecord record)
    {
        // If two producers shared an id, the records of one producer would be dropped as duplicates of the other
        // producer's records.
        Invariant.Check(record.NextProducerId > image.NextProducerId);
        return image with { NextProducerId = record.NextProducerId };
    }

    private static MetadataImage SetCredential(MetadataImage image, SetScramCredentialRecord record)
    {
        var user = image.Users.GetValueOrDefault(record.User) ?? new UserImage(record.User);
        return image with { Users = image.Users.SetItem(record.User, user.With(record.Mechanism, record.Credential)) };
    }

    private static MetadataImage DeleteCredential(MetadataImage image, DeleteScramCredentialRecord record)
    {
        Invariant.Check(image.Users.TryGetValue(record.User, out var user) && user.Find(record.Mechanism) is not null);
        var left = image.Users[record.User].With(record.Mechanism, null);
        return image with
        {
            Users = left.Credentials.Any() ? image.Users.SetItem(record.User, left) : image.Users.Remove(record.User),
        };
    }

    private static MetadataImage Add(MetadataImage image, AddAclRecord record)
    {
        Invariant.Check(!image.Acls.Contains(record.Acl));
        return image with { Acls = image.Acls.Add(record.Acl) };
    }

    private static MetadataImage Delete(MetadataImage image, DeleteAclRecord record)
    {
        Invariant.Check(image.Acls.Contains(record.Acl));
        return image with { Acls = image.Acls.Remove(record.Acl) };
    }

    private static MetadataImage SetQuotas(MetadataImage image, SetQuotasRecord record)
    {
        var quotas = image.Quotas.GetValueOrDefault(record.Entity, MetadataImage.NoQuotas).ToBuilder();
        foreach (var (name, value) in record.Changes)
        {
            if (value is { } rate)
                quotas[name] = rate;
            else
                Invariant.Check(quotas.Remove(name));
        }

        return image with
        {
            Quotas =
                quotas.Count == 0
                    ? image.Quotas.Remove(record.Entity)
                    : image.Quotas.SetItem(record.Entity, quotas.ToImmutable()),
        };
    }

    /// <summary>Replaces a topic, or adds it.</summary>
    internal static MetadataImage Put(MetadataImage image, TopicImage topic) =>
        image with
        {
            TopicsByName = image.TopicsByName.SetItem(topic.Name, topic),
            TopicsById = image.TopicsById.SetItem(topic.Id, topic),
        };

    private static ImmutableSortedDictionary<string, string> WithChanges(
        ImmutableSortedDictionary<string, string> configs,
        ImmutableArray<ConfigChange> changes
    )
    {
        var builder = configs.ToBuilder();
        foreach (var (name, value) in changes)
        {
            if (value is null)
                builder.Remove(name);
            else
                builder[name] = value;
        }

        return builder.ToImmutable();
    }

    private static ImmutableDictionary<string, ImmutableSortedSet<string>> WithName(
        ImmutableDictionary<string, ImmutableSortedSet<string>> names,
        string name
    )
    {
        var normalized = TopicNames.Normalize(name);
        // Only names with a dot or an underscore can collide, so only those are indexed.
        if (!normalized.Contains('_'))
            return names;
        var others = names.GetValueOrDefault(normalized, ImmutableSortedSet.Create<string>(StringComparer.Ordinal));
        return names.SetItem(normalized, others.Add(name));
    }

    private static ImmutableDictionary<string, ImmutableSortedSet<string>> WithoutName(
        ImmutableDictionary<string, ImmutableSortedSet<string>> names,
        string name
    )
    {
        var normalized = TopicNames.Normalize(name);
        if (!names.TryGetValue(normalized, out var others))
            return names;
        var left = others.Remove(name);
        return left.IsEmpty ? names.Remove(normalized) : names.SetItem(normalized, left);
    }
}

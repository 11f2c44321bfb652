using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using static RaftLog.Coordination.Metadata.Records.MetadataRecordType;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>Converts metadata records to and from their wire layouts. Rejects values that no release writes.</summary>
internal static class RecordMapping
{
    /// <summary>
    /// The version in which every record is written. Once a record has a second version, the format level must select
    /// between them.
    /// </summary>
    public const short WrittenVersion = 0;

    public static bool IsKnown(uint type) => type > 0 && Enum.IsDefined((MetadataRecordType)type);

    public static IWireMessage ToLayout(MetadataRecord record) =>
        record switch
        {
            FormatLevelRecord r => new FormatLevelLayout
            {
                Level = r.Level,
                ReplicatesByDefault = r.ReplicatesByDefault,
            },
            FeatureLevelRecord r => new FeatureLevelLayout
            {
                Name = r.Name,
                Level = r.Level,
                Epoch = r.Epoch,
            },
            RegisterBrokerRecord r => ToLayout(r.Broker),
            FenceBrokerRecord r => new FenceBrokerLayout { NodeId = r.Node.Value, IsFenced = r.IsFenced },
            UnregisterBrokerRecord r => new UnregisterBrokerLayout { NodeId = r.Node.Value },
            CreateTopicRecord r => ToLayout(r),
            AddPartitionsRecord r => ToLayout(r),
            DeleteTopicRecord r => ToLayout(r),
            ConfirmTopicDeletionsRecord r => new ConfirmTopicDeletionsLayout
            {
                NodeId = r.Node.Value,
                TopicIds = [.. r.TopicIds],
            },
            SetTopicConfigsRecord r => ToLayout(r),
            ExtendLineageRecord r => ExtendLineageLayout.Of(r),
            SetGroupConfigsRecord r => SetGroupConfigsLayout.Of(r),
            SetBrokerConfigsRecord r => ToLayout(r),
            AllocateProducerIdsRecord r => new AllocateProducerIdsLayout
            {
                NodeId = r.Node.Value,
                NextProducerId = r.NextProducerId,
            },
            RetainDeletedTopicRecord r => ToLayout(r.Topic),
            PartitionStatesRecord r => PartitionMapping.ToLayout(r),
            SetTargetsRecord r => PartitionMapping.ToLayout(r),
            ClearTargetsRecord r => PartitionMapping.ToLayout(r),
            SurvivorsRecord r => PartitionMapping.ToLayout(r),
            MetadataVotersRecord r => new MetadataVotersLayout { NodeIds = [.. r.Nodes] },
            SetScramCredentialRecord r => UserMapping.ToLayout(r),
            DeleteScramCredentialRecord r => new DeleteScramCredentialLayout
            {
                User = r.User,
                Mechanism = (sbyte)r.Mechanism,
            },
            AddAclRecord r => AclRecordMapping.ToLayout(r),
            DeleteAclRecord r => AclRecordMapping.ToLayout(r),
            BackupRecord r => BackupMapping.ToLayout(r.Backup),
            BackupRevisionRecord r => BackupMapping.ToLayout(r.Revision),
            SetQuotasRecord r => QuotaMapping.ToLayout(r),
            SetMirrorRecord r => SetMirrorLayout.Of(r.Mirror),
            RemoveMirrorRecord r => new RemoveMirrorLayout { Source = r.Source },
            SetTopicMirrorRecord r => SetTopicMirrorLayout.Of(r),
            BranchesRecord r => BranchesLayout.Of(r),
            RecoveryRecord r => new RecoveryLayout { Id = r.Id },
            SchemaIdRecord r => SchemaIdLayout.Of(r.Assigned),
            TopicRecoveryRecord r => new TopicRecoveryLayout { TopicId = r.TopicId, AtMs = r.AtMs },
            RestartLeaseRecord r => new RestartLeaseLayout { Holder = r.Holder.Value },
            ReplacedDirectoryRecord r => new ReplacedDirectoryLayout { NodeId = r.Node.Value, NodeUuid = r.NodeUuid },
        };

    public static MetadataRecord Read(
        MetadataRecordType type,
        ref KafkaReader reader,
        short version,
        out IWireMessage layout
    ) =>
        type switch
        {
            FormatLevel => FromLayout(Read<FormatLevelLayout>(ref reader, version, out layout)),
            FeatureLevel => FromLayout(Read<FeatureLevelLayout>(ref reader, version, out layout)),
            RegisterBroker => FromLayout(Read<RegisterBrokerLayout>(ref reader, version, out layout)),
            FenceBroker => FromLayout(Read<FenceBrokerLayout>(ref reader, version, out layout)),
            UnregisterBroker => FromLayout(Read<UnregisterBrokerLayout>(ref reader, version, out layout)),
            CreateTopic => FromLayout(Read<CreateTopicLayout>(ref reader, version, out layout)),
            AddPartitions => FromLayout(Read<AddPartitionsLayout>(ref reader, version, out layout)),
            DeleteTopic => FromLayout(Read<DeleteTopicLayout>(ref reader, version, out layout)),
            ConfirmTopicDeletions => FromLayout(Read<ConfirmTopicDeletionsLayout>(ref reader, version, out layout)),
            SetTopicConfigs => FromLayout(Read<SetTopicConfigsLayout>(ref reader, version, out layout)),
            ExtendLineage => Read<ExtendLineageLayout>(ref reader, version, out layout).ToRecord(),
            SetGroupConfigs => Read<SetGroupConfigsLayout>(ref reader, version, out layout).ToRecord(),
            SetBrokerConfigs => FromLayout(Read<SetBrokerConfigsLayout>(ref reader, version, out layout)),
            AllocateProducerIds => FromLayout(Read<AllocateProducerIdsLayout>(ref reader, version, out layout)),
            RetainDeletedTopic => FromLayout(Read<RetainDeletedTopicLayout>(ref reader, version, out layout)),
            PartitionStates => PartitionMapping.FromLayout(
                Read<PartitionStatesLayout>(ref reader, version, out layout)
            ),
            SetTargets => PartitionMapping.FromLayout(Read<SetTargetsLayout>(ref reader, version, out layout)),
            ClearTargets => PartitionMapping.FromLayout(Read<ClearTargetsLayout>(ref reader, version, out layout)),
            Survivors => PartitionMapping.FromLayout(Read<SurvivorsLayout>(ref reader, version, out layout)),
            MetadataVoters => FromLayout(Read<MetadataVotersLayout>(ref reader, version, out layout)),
            SetScramCredential => UserMapping.FromLayout(
                Read<SetScramCredentialLayout>(ref reader, version, out layout)
            ),
            DeleteScramCredential => UserMapping.FromLayout(
                Read<DeleteScramCredentialLayout>(ref reader, version, out layout)
            ),
            AddAccessRule => AclRecordMapping.FromLayout(Read<AddAclLayout>(ref reader, version, out layout)),
            DeleteAccessRule => AclRecordMapping.FromLayout(Read<DeleteAclLayout>(ref reader, version, out layout)),
            Backup => BackupMapping.FromLayout(Read<BackupLayout>(ref reader, version, out layout)),
            MetadataRecordType.BackupRevision => BackupMapping.FromLayout(
                Read<BackupRevisionLayout>(ref reader, version, out layout)
            ),
            SetQuotas => QuotaMapping.FromLayout(Read<SetQuotasLayout>(ref reader, version, out layout)),
            SetMirror => Read<SetMirrorLayout>(ref reader, version, out layout).ToRecord(),
            RemoveMirror => new RemoveMirrorRecord(Read<RemoveMirrorLayout>(ref reader, version, out layout).Source),
            SetTopicMirror => Read<SetTopicMirrorLayout>(ref reader, version, out layout).ToRecord(),
            Branches => Read<BranchesLayout>(ref reader, version, out layout).ToRecord(),
            Recovery => new RecoveryRecord(Read<RecoveryLayout>(ref reader, version, out layout).Id),
            SchemaId => Read<SchemaIdLayout>(ref reader, version, out layout).ToRecord(),
            TopicRecovery => Read<TopicRecoveryLayout>(ref reader, version, out layout).ToRecord(),
            RestartLease => FromLayout(Read<RestartLeaseLayout>(ref reader, version, out layout)),
            ReplacedDirectory => FromLayout(Read<ReplacedDirectoryLayout>(ref reader, version, out layout)),
            _ => throw new InvariantBrokenException($"No layout for {type}"),
        };

    private static T Read<T>(ref KafkaReader reader, short version, out IWireMessage layout)
        where T : class, IWireMessage<T> => (T)(layout = T.Read(ref reader, version));

    private static RegisterBrokerLayout ToLayout(BrokerImage broker) =>
        new()
        {
            NodeId = broker.Id.Value,
            NodeUuid = broker.NodeUuid,
            Rack = broker.Rack,
            IsFenced = broker.IsFenced,
            FormatLevelMin = broker.FormatLevelMin,
            FormatLevelMax = broker.FormatLevelMax,
            PeerHost = broker.Peer?.Host,
            PeerPort = checked((ushort)(broker.Peer?.Port ?? 0)),
            Endpoints =
            [
                .. broker.Endpoints.Select(static e => new RegisterBrokerLayout.Endpoint
                {
                    Listener = e.Listener,
                    Host = e.Host,
                    Port = checked((ushort)e.Port),
                    SecurityProtocol = e.SecurityProtocol,
                }),
            ],
        };

    private static CreateTopicLayout ToLayout(CreateTopicRecord record)
    {
        var layout = new CreateTopicLayout
        {
            Name = record.Name,
            TopicId = record.Id,
            IsInternal = record.IsInternal,
        };
        VoterTable.Write(
            record.Partitions,
            layout.ReplicaNodes,
            layout.ReplicaUuids,
            layout.VoterCounts,
            layout.Voters
        );
        return layout;
    }

    private static AddPartitionsLayout ToLayout(AddPartitionsRecord record)
    {
        var layout = new AddPartitionsLayout { TopicId = record.TopicId, FirstPartition = record.FirstPartition };
        VoterTable.Write(
            record.Partitions,
            layout.ReplicaNodes,
            layout.ReplicaUuids,
            layout.VoterCounts,
            layout.Voters
        );
        return layout;
    }

    private static SetTopicConfigsLayout ToLayout(SetTopicConfigsRecord record) =>
        new()
        {
            TopicId = record.TopicId,
            Changes =
            [
                .. record.Changes.Select(static c => new SetTopicConfigsLayout.ConfigRow
                {
                    Name = c.Name,
                    Value = c.Value,
                }),
            ],
        };

    private static SetBrokerConfigsLayout ToLayout(SetBrokerConfigsRecord record) =>
        new()
        {
            NodeId = record.Node.Value,
            Changes =
            [
                .. record.Changes.Select(static c => new SetBrokerConfigsLayout.ConfigRow
                {
                    Name = c.Name,
                    Value = c.Value,
                }),
            ],
        };

    private static FormatLevelRecord FromLayout(FormatLevelLayout layout)
    {
        Require(layout.Level >= 1, "format level");
        return new(layout.Level) { ReplicatesByDefault = layout.ReplicatesByDefault };
    }

    private static FeatureLevelRecord FromLayout(FeatureLevelLayout layout)
    {
        Require(layout.Level >= 0 && layout.Epoch >= 0, "feature level");
        return new(layout.Name, layout.Level, layout.Epoch);
    }

    private static RegisterBrokerRecord FromLayout(RegisterBrokerLayout layout)
    {
        Require(layout.NodeId >= 0 && layout.FormatLevelMin <= layout.FormatLevelMax, "broker registration");
        Require(layout.PeerHost is null == (layout.PeerPort == 0), "peer endpoint");
        return new(
            new BrokerImage
            {
                Id = new(layout.NodeId),
                NodeUuid = layout.NodeUuid,
                Rack = layout.Rack,
                IsFenced = layout.IsFenced,
                FormatLevelMin = layout.FormatLevelMin,
                FormatLevelMax = layout.FormatLevelMax,
                Peer = layout.PeerHost is null ? null : new PeerEndpoint(layout.PeerHost, layout.PeerPort),
                Endpoints =
                [
                    .. layout.Endpoints.Select(static e => new BrokerEndpoint(
                        e.Listener,
                        e.Host,
                        e.Port,
                        e.SecurityProtocol
                    )),
                ],
            }
        );
    }

    private static MetadataVotersRecord FromLayout(MetadataVotersLayout layout)
    {
        Require(layout.NodeIds.Count > 0 && layout.NodeIds.TrueForAll(static id => id >= 0), "metadata voters");
        return new([.. layout.NodeIds]);
    }

    private static FenceBrokerRecord FromLayout(FenceBrokerLayout layout) => new(Node(layout.NodeId), layout.IsFenced);

    private static UnregisterBrokerRecord FromLayout(UnregisterBrokerLayout layout) => new(Node(layout.NodeId));

    private static RestartLeaseRecord FromLayout(RestartLeaseLayout layout) => new(NodeOrNone(layout.Holder));

    private static ReplacedDirectoryRecord FromLayout(ReplacedDirectoryLayout layout) =>
        new(Node(layout.NodeId), layout.NodeUuid);

    private static CreateTopicRecord FromLayout(CreateTopicLayout layout) =>
        new(
            layout.Name,
            layout.TopicId,
            layout.IsInternal,
            VoterTable.Read(layout.ReplicaNodes, layout.ReplicaUuids, layout.VoterCounts, layout.Voters)
        );

    private static AddPartitionsRecord FromLayout(AddPartitionsLayout layout)
    {
        Require(layout.FirstPartition >= 1, "first partition");
        return new(
            layout.TopicId,
            layout.FirstPartition,
            VoterTable.Read(layout.ReplicaNodes, layout.ReplicaUuids, layout.VoterCounts, layout.Voters)
        );
    }

    private static DeleteTopicLayout ToLayout(DeleteTopicRecord record) =>
        new()
        {
            Name = record.Name,
            TopicId = record.TopicId,
            KeptPartitions = [.. record.KeptPartitions],
        };

    private static DeleteTopicRecord FromLayout(DeleteTopicLayout layout) =>
        new(layout.Name, layout.TopicId) { KeptPartitions = [.. layout.KeptPartitions] };

    private static ConfirmTopicDeletionsRecord FromLayout(ConfirmTopicDeletionsLayout layout) =>
        new(Node(layout.NodeId), [.. layout.TopicIds]);

    private static SetTopicConfigsRecord FromLayout(SetTopicConfigsLayout layout) =>
        new(layout.TopicId, [.. layout.Changes.Select(static row => new ConfigChange(row.Name, row.Value))]);

    private static SetBrokerConfigsRecord FromLayout(SetBrokerConfigsLayout layout) =>
        new(NodeOrNone(layout.NodeId), [.. layout.Changes.Select(static row => new ConfigChange(row.Name, row.Value))]);

    private static AllocateProducerIdsRecord FromLayout(AllocateProducerIdsLayout layout)
    {
        Require(layout.NextProducerId > 0, "next producer id");
        return new(NodeOrNone(layout.NodeId), layout.NextProducerId);
    }

    private static RetainDeletedTopicLayout ToLayout(DeletedTopicImage topic) =>
        new()
        {
            TopicId = topic.Id,
            Name = topic.Name,
            AwaitedBrokers = [.. topic.AwaitedBrokers],
            KeptPartitions = [.. topic.KeptPartitions],
        };

    private static RetainDeletedTopicRecord FromLayout(RetainDeletedTopicLayout layout) =>
        new(
            new DeletedTopicImage
            {
                Id = layout.TopicId,
                Name = layout.Name,
                AwaitedBrokers = [.. layout.AwaitedBrokers],
                KeptPartitions = [.. layout.KeptPartitions],
            }
        );

    private static NodeId Node(int id)
    {
        Require(id >= 0, "node id");
        return new(id);
    }

    private static NodeId NodeOrNone(int id)
    {
        Require(id >= -1, "node id");
        return new(id);
    }

    private static void Require(bool condition, string what)
    {
        if (!condition)
            throw MetadataFormatException.Inconsistent($"invalid {what}");
    }
}

using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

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

    public static IWireMessage ToLayout(MetadataRecord record)
    {
        switch (record)
        {
            case FormatLevelRecord r:
                return new FormatLevelLayout { Level = r.Level };
            case FeatureLevelRecord r:
                return new FeatureLevelLayout
                {
                    Name = r.Name,
                    Level = r.Level,
                    Epoch = r.Epoch,
                };
            case RegisterBrokerRecord r:
                return ToLayout(r.Broker);
            case FenceBrokerRecord r:
                return new FenceBrokerLayout { NodeId = r.Node.Value, IsFenced = r.IsFenced };
            case UnregisterBrokerRecord r:
                return new UnregisterBrokerLayout { NodeId = r.Node.Value };
            case CreateTopicRecord r:
                return ToLayout(r);
            case AddPartitionsRecord r:
                return ToLayout(r);
            case DeleteTopicRecord r:
                return new DeleteTopicLayout { Name = r.Name, TopicId = r.TopicId };
            case ConfirmTopicDeletionsRecord r:
                return new ConfirmTopicDeletionsLayout { NodeId = r.Node.Value, TopicIds = [.. r.TopicIds] };
            case SetTopicConfigsRecord r:
                return new SetTopicConfigsLayout
                {
                    TopicId = r.TopicId,
                    Changes =
                    [
                        .. r.Changes.Select(static c => new SetTopicConfigsLayout.ConfigRow
                        {
                            Name = c.Name,
                            Value = c.Value,
                        }),
                    ],
                };
            case ExtendLineageRecord r:
                return ExtendLineageLayout.Of(r);
            case SetGroupConfigsRecord r:
                return SetGroupConfigsLayout.Of(r);
            case SetBrokerConfigsRecord r:
                return new SetBrokerConfigsLayout
                {
                    NodeId = r.Node.Value,
                    Changes =
                    [
                        .. r.Changes.Select(static c => new SetBrokerConfigsLayout.ConfigRow
                        {
                            Name = c.Name,
                            Value = c.Value,
                        }),
                    ],
                };
            case AllocateProducerIdsRecord r:
                return new AllocateProducerIdsLayout { NodeId = r.Node.Value, NextProducerId = r.NextProducerId };
            case RetainDeletedTopicRecord r:
                return new RetainDeletedTopicLayout
                {
                    TopicId = r.Topic.Id,
                    Name = r.Topic.Name,
                    AwaitedBrokers = [.. r.Topic.AwaitedBrokers],
                };
            case PartitionStatesRecord r:
                return PartitionMapping.ToLayout(r);
            case SetTargetsRecord r:
                return PartitionMapping.ToLayout(r);
            case ClearTargetsRecord r:
                return PartitionMapping.ToLayout(r);
            case SurvivorsRecord r:
                return PartitionMapping.ToLayout(r);
            case MetadataVotersRecord r:
                return new MetadataVotersLayout { NodeIds = [.. r.Nodes] };
            case SetScramCredentialRecord r:
                return UserMapping.ToLayout(r);
            case DeleteScramCredentialRecord r:
                return new DeleteScramCredentialLayout { User = r.User, Mechanism = (sbyte)r.Mechanism };
            case AddAclRecord r:
                return AclRecordMapping.ToLayout(r);
            case DeleteAclRecord r:
                return AclRecordMapping.ToLayout(r);
            case BackupRecord r:
                return BackupMapping.ToLayout(r.Backup);
            case BackupRevisionRecord r:
                return BackupMapping.ToLayout(r.Revision);
            case SetQuotasRecord r:
                return QuotaMapping.ToLayout(r);
            default:
                throw new InvariantBrokenException($"No layout for {record.Type}");
        }
    }

    public static MetadataRecord Read(
        MetadataRecordType type,
        ref KafkaReader reader,
        short version,
        out IWireMessage layout
    )
    {
        switch (type)
        {
            case MetadataRecordType.FormatLevel:
                return FromLayout(Keep(FormatLevelLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.FeatureLevel:
                return FromLayout(Keep(FeatureLevelLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.RegisterBroker:
                return FromLayout(Keep(RegisterBrokerLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.FenceBroker:
                return FromLayout(Keep(FenceBrokerLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.UnregisterBroker:
                return FromLayout(Keep(UnregisterBrokerLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.CreateTopic:
                return FromLayout(Keep(CreateTopicLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.AddPartitions:
                return FromLayout(Keep(AddPartitionsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.DeleteTopic:
                return FromLayout(Keep(DeleteTopicLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.ConfirmTopicDeletions:
                return FromLayout(Keep(ConfirmTopicDeletionsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.SetTopicConfigs:
                return FromLayout(Keep(SetTopicConfigsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.ExtendLineage:
                return Keep(ExtendLineageLayout.Read(ref reader, version), out layout).ToRecord();
            case MetadataRecordType.SetGroupConfigs:
                return Keep(SetGroupConfigsLayout.Read(ref reader, version), out layout).ToRecord();
            case MetadataRecordType.SetBrokerConfigs:
                return FromLayout(Keep(SetBrokerConfigsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.AllocateProducerIds:
                return FromLayout(Keep(AllocateProducerIdsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.RetainDeletedTopic:
                return FromLayout(Keep(RetainDeletedTopicLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.PartitionStates:
                return PartitionMapping.FromLayout(Keep(PartitionStatesLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.SetTargets:
                return PartitionMapping.FromLayout(Keep(SetTargetsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.ClearTargets:
                return PartitionMapping.FromLayout(Keep(ClearTargetsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.Survivors:
                return PartitionMapping.FromLayout(Keep(SurvivorsLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.MetadataVoters:
                return FromLayout(Keep(MetadataVotersLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.SetScramCredential:
                return UserMapping.FromLayout(Keep(SetScramCredentialLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.DeleteScramCredential:
                return UserMapping.FromLayout(Keep(DeleteScramCredentialLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.AddAccessRule:
                return AclRecordMapping.FromLayout(Keep(AddAclLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.DeleteAccessRule:
                return AclRecordMapping.FromLayout(Keep(DeleteAclLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.Backup:
                return BackupMapping.FromLayout(Keep(BackupLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.BackupRevision:
                return BackupMapping.FromLayout(Keep(BackupRevisionLayout.Read(ref reader, version), out layout));
            case MetadataRecordType.SetQuotas:
                return QuotaMapping.FromLayout(Keep(SetQuotasLayout.Read(ref reader, version), out layout));
            default:
                throw new InvariantBrokenException($"No layout for {type}");
        }
    }

    private static T Keep<T>(T read, out IWireMessage layout)
        where T : IWireMessage
    {
        layout = read;
        return read;
    }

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

    private static FormatLevelRecord FromLayout(FormatLevelLayout layout)
    {
        Require(layout.Level >= 1, "format level");
        return new(layout.Level);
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

    private static DeleteTopicRecord FromLayout(DeleteTopicLayout layout) => new(layout.Name, layout.TopicId);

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

    private static RetainDeletedTopicRecord FromLayout(RetainDeletedTopicLayout layout) =>
        new(
            new DeletedTopicImage
            {
                Id = layout.TopicId,
                Name = layout.Name,
                AwaitedBrokers = [.. layout.AwaitedBrokers],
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

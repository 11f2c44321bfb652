using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

// The body layout of each metadata record, in Kafka's compact encoding; the codecs are generated. Gate a new field on a
// format level. Use a tagged field only where an old broker may skip it; a new record version makes that broker stop.

[WireRecord("0", Flexible = "0+", RecordType = 1)]
internal sealed partial class FormatLevelLayout
{
    public partial int Level { get; set; }

    [Field("0+", Tag = 0)]
    public partial bool ReplicatesByDefault { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 2)]
internal sealed partial class FeatureLevelLayout
{
    public partial string Name { get; set; }

    public partial short Level { get; set; }

    public partial long Epoch { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 3)]
internal sealed partial class RegisterBrokerLayout
{
    public partial int NodeId { get; set; }

    public partial Guid NodeUuid { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? Rack { get; set; }

    public partial bool IsFenced { get; set; }

    public partial int FormatLevelMin { get; set; }

    public partial int FormatLevelMax { get; set; }

    /// <summary>Null for a standalone broker.</summary>
    [Field("0+", Nullable = "0+")]
    public partial string? PeerHost { get; set; }

    /// <summary>The inter-broker port; 0 if there is no inter-broker host.</summary>
    public partial ushort PeerPort { get; set; }

    public partial List<Endpoint> Endpoints { get; set; }

    internal sealed partial class Endpoint
    {
        public partial string Listener { get; set; }

        public partial string Host { get; set; }

        public partial ushort Port { get; set; }

        public partial string SecurityProtocol { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 4)]
internal sealed partial class FenceBrokerLayout
{
    public partial int NodeId { get; set; }

    public partial bool IsFenced { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 5)]
internal sealed partial class UnregisterBrokerLayout
{
    public partial int NodeId { get; set; }
}

/// <summary>
/// Stores each distinct replica identity once, and the partitions' voters as a flat list of indexes into that table, so
/// that a topic with thousands of partitions fits in one entry.
/// </summary>
[WireRecord("0", Flexible = "0+", RecordType = 6)]
internal sealed partial class CreateTopicLayout
{
    public partial string Name { get; set; }

    public partial Guid TopicId { get; set; }

    public partial bool IsInternal { get; set; }

    public partial List<int> ReplicaNodes { get; set; }

    public partial List<Guid> ReplicaUuids { get; set; }

    public partial List<short> VoterCounts { get; set; }

    public partial List<short> Voters { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 7)]
internal sealed partial class AddPartitionsLayout
{
    public partial Guid TopicId { get; set; }

    public partial int FirstPartition { get; set; }

    public partial List<int> ReplicaNodes { get; set; }

    public partial List<Guid> ReplicaUuids { get; set; }

    public partial List<short> VoterCounts { get; set; }

    public partial List<short> Voters { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 8)]
internal sealed partial class DeleteTopicLayout
{
    public partial string Name { get; set; }

    public partial Guid TopicId { get; set; }

    [Field("0+", Tag = 0)]
    public partial List<int> KeptPartitions { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 9)]
internal sealed partial class ConfirmTopicDeletionsLayout
{
    public partial int NodeId { get; set; }

    public partial List<Guid> TopicIds { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 10)]
internal sealed partial class SetTopicConfigsLayout
{
    public partial Guid TopicId { get; set; }

    public partial List<ConfigRow> Changes { get; set; }

    internal sealed partial class ConfigRow
    {
        public partial string Name { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Value { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 11)]
internal sealed partial class SetBrokerConfigsLayout
{
    public partial int NodeId { get; set; }

    public partial List<ConfigRow> Changes { get; set; }

    internal sealed partial class ConfigRow
    {
        public partial string Name { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Value { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 12)]
internal sealed partial class AllocateProducerIdsLayout
{
    public partial int NodeId { get; set; }

    public partial long NextProducerId { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 13)]
internal sealed partial class RetainDeletedTopicLayout
{
    public partial Guid TopicId { get; set; }

    public partial string Name { get; set; }

    public partial List<int> AwaitedBrokers { get; set; }

    [Field("0+", Tag = 0)]
    public partial List<int> KeptPartitions { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 14)]
internal sealed partial class PartitionStatesLayout
{
    public partial List<Guid> TopicIds { get; set; }

    public partial List<int> ReplicaNodes { get; set; }

    public partial List<Guid> ReplicaUuids { get; set; }

    public partial List<Row> Rows { get; set; }

    /// <summary>References topics and replicas by index into the tables above.</summary>
    internal sealed partial class Row
    {
        public partial int Topic { get; set; }

        public partial int Partition { get; set; }

        public partial int Leader { get; set; }

        public partial int LeaderEpoch { get; set; }

        public partial long ConfigurationIndex { get; set; }

        public partial long ReportNumber { get; set; }

        public partial List<short> Voters { get; set; }

        public partial List<short> Learners { get; set; }

        public partial List<int> InSync { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 15)]
internal sealed partial class SetTargetsLayout
{
    public partial List<Guid> TopicIds { get; set; }

    public partial List<int> ReplicaNodes { get; set; }

    public partial List<Guid> ReplicaUuids { get; set; }

    public partial List<Row> Rows { get; set; }

    /// <summary>References topics and replicas by index into the tables above.</summary>
    internal sealed partial class Row
    {
        public partial int Topic { get; set; }

        public partial int Partition { get; set; }

        public partial List<short> Target { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 16)]
internal sealed partial class ClearTargetsLayout
{
    public partial List<Row> Rows { get; set; }

    internal sealed partial class Row
    {
        public partial Guid TopicId { get; set; }

        public partial int Partition { get; set; }

        public partial bool IsReached { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 17)]
internal sealed partial class MetadataVotersLayout
{
    public partial List<int> NodeIds { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 18)]
internal sealed partial class SurvivorsLayout
{
    public partial List<Row> Rows { get; set; }

    internal sealed partial class Row
    {
        public partial Guid TopicId { get; set; }

        public partial int Partition { get; set; }

        public partial int NodeId { get; set; }

        public partial Guid NodeUuid { get; set; }

        public partial int Epoch { get; set; }

        public partial long End { get; set; }

        public partial long KnownEnd { get; set; }

        [Field("0+", Tag = 0)]
        public partial List<Marker> Markers { get; set; }
    }

    internal sealed partial class Marker
    {
        public partial long FirstOffset { get; set; }

        public partial bool Commits { get; set; }

        public partial long ProducerId { get; set; }

        public partial short ProducerEpoch { get; set; }

        public partial int CoordinatorEpoch { get; set; }

        public partial long TimestampMs { get; set; }
    }
}

[WireRecord("0", Flexible = "0+", RecordType = 19)]
internal sealed partial class SetScramCredentialLayout
{
    public partial string User { get; set; }

    public partial sbyte Mechanism { get; set; }

    public partial int Iterations { get; set; }

    public partial ReadOnlyMemory<byte> Salt { get; set; }

    public partial ReadOnlyMemory<byte> StoredKey { get; set; }

    public partial ReadOnlyMemory<byte> ServerKey { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 20)]
internal sealed partial class DeleteScramCredentialLayout
{
    public partial string User { get; set; }

    public partial sbyte Mechanism { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 21)]
internal sealed partial class AddAclLayout
{
    public partial string Principal { get; set; }

    public partial sbyte Resource { get; set; }

    public partial sbyte Pattern { get; set; }

    public partial string Name { get; set; }

    public partial string Host { get; set; }

    public partial sbyte Operation { get; set; }

    public partial sbyte Permission { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 22)]
internal sealed partial class DeleteAclLayout
{
    public partial string Principal { get; set; }

    public partial sbyte Resource { get; set; }

    public partial sbyte Pattern { get; set; }

    public partial string Name { get; set; }

    public partial string Host { get; set; }

    public partial sbyte Operation { get; set; }

    public partial sbyte Permission { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 23)]
internal sealed partial class SetQuotasLayout
{
    public partial List<EntityPart> Entity { get; set; }

    public partial List<QuotaRow> Changes { get; set; }

    internal sealed partial class EntityPart
    {
        /// <summary>The entity type: 1 for a user, 2 for a client id, 3 for an IP address.</summary>
        public partial sbyte Kind { get; set; }

        /// <summary>The entity name; null for the default entity.</summary>
        [Field("0+", Nullable = "0+")]
        public partial string? Name { get; set; }
    }

    internal sealed partial class QuotaRow
    {
        public partial string Name { get; set; }

        /// <summary>False removes the quota.</summary>
        public partial bool IsSet { get; set; }

        public partial double Value { get; set; }
    }
}

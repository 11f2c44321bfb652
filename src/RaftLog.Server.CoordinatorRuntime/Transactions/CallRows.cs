using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// An inter-broker request about one transaction. Its encoding must never change (<see cref="PeerCallKind"/>).
/// </summary>
internal interface ICallRow<TSelf>
    where TSelf : ICallRow<TSelf>
{
    static abstract PeerCallKind CallKind { get; }

    /// <exception cref="MalformedMessageException">The row is malformed.</exception>
    static abstract TSelf Read(ref KafkaReader reader);

    void Write(ref KafkaWriter writer);
}

/// <summary>A partition leader's request to the coordinator to verify or add a transaction's partitions.</summary>
/// <remarks>
/// <code>transactional id : string | producer id : int64 | epoch : int16 | adds : bool | partitions</code>
/// </remarks>
internal sealed record AddPartitionsRow(
    string TransactionalId,
    ProducerIdentity Producer,
    bool Adds,
    IReadOnlyList<RaftGroupId> Partitions
) : ICallRow<AddPartitionsRow>
{
    public static PeerCallKind CallKind => PeerCallKind.JoinTransactions;

    public static AddPartitionsRow Read(ref KafkaReader reader) =>
        new(
            reader.ReadString(flexible: false),
            new ProducerIdentity(reader.ReadInt64(), reader.ReadInt16()),
            reader.ReadBoolean(),
            CallRows.ReadPartitions(ref reader)
        );

    public void Write(ref KafkaWriter writer)
    {
        writer.WriteString(TransactionalId, flexible: false);
        writer.WriteInt64(Producer.Id);
        writer.WriteInt16(Producer.Epoch);
        writer.WriteBoolean(Adds);
        CallRows.WritePartitions(ref writer, Partitions);
    }
}

/// <summary>A coordinator's request to a leader to append a transaction marker to its partitions.</summary>
/// <remarks>
/// <code>commits : bool | producer id : int64 | epoch : int16 | coordinator epoch : int32 | time : int64 | raises the
/// epoch : bool | partitions</code>
/// </remarks>
internal sealed record MarkerRow(TransactionMarker Marker, MarkerKind Kind, IReadOnlyList<RaftGroupId> Partitions)
    : ICallRow<MarkerRow>
{
    public static PeerCallKind CallKind => PeerCallKind.AppendMarkers;

    public static MarkerRow Read(ref KafkaReader reader)
    {
        var type = reader.ReadBoolean() ? ControlRecordType.Commit : ControlRecordType.Abort;
        var marker = new TransactionMarker(
            type,
            reader.ReadInt64(),
            reader.ReadInt16(),
            reader.ReadInt32(),
            reader.ReadInt64()
        );
        if (marker.ProducerId < 0 || marker.ProducerEpoch < 0)
            throw new MalformedMessageException("The transaction marker has a negative producer id or epoch.");
        return new MarkerRow(
            marker,
            reader.ReadBoolean() ? MarkerKind.RaisesEpoch : MarkerKind.KeepsEpoch,
            CallRows.ReadPartitions(ref reader)
        );
    }

    public void Write(ref KafkaWriter writer)
    {
        writer.WriteBoolean(Marker.Type == ControlRecordType.Commit);
        writer.WriteInt64(Marker.ProducerId);
        writer.WriteInt16(Marker.ProducerEpoch);
        writer.WriteInt32(Marker.CoordinatorEpoch);
        writer.WriteInt64(Marker.TimestampMs);
        writer.WriteBoolean(Kind == MarkerKind.RaisesEpoch);
        CallRows.WritePartitions(ref writer, Partitions);
    }
}

/// <summary>The partition list encoding that both row types share.</summary>
/// <remarks>
/// <code>partitions   count : int32, at least 1 | count x { topic id : uuid | partition : int32 }</code>
/// </remarks>
internal static class CallRows
{
    private const int PartitionBytes = 20;

    internal static RaftGroupId[] ReadPartitions(ref KafkaReader reader)
    {
        var count = reader.ReadInt32();
        if (count < 1 || count > reader.Remaining / PartitionBytes)
            throw new MalformedMessageException($"Invalid partition count {count} in a transaction call.");
        var partitions = new RaftGroupId[count];
        for (var i = 0; i < count; i++)
            partitions[i] = new RaftGroupId(reader.ReadUuid(), reader.ReadInt32());
        return partitions;
    }

    internal static void WritePartitions(ref KafkaWriter writer, IReadOnlyList<RaftGroupId> partitions)
    {
        writer.WriteInt32(partitions.Count);
        foreach (var partition in partitions)
        {
            writer.WriteUuid(partition.TopicId);
            writer.WriteInt32(partition.Partition);
        }
    }
}

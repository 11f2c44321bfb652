using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// A broker registration request. Wire format: incarnation uuid · the registration as one metadata record.
/// </summary>
internal sealed record RegistrationRequest(Guid Incarnation, BrokerImage Broker)
{
    private const int UuidBytes = 16;

    internal ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(256);
        var writer = new KafkaWriter(output);
        writer.WriteUuid(Incarnation);
        writer.Complete();
        MetadataRecordCodec.Write(output, [new RegisterBrokerRecord(Broker)]);
        return output.WrittenMemory;
    }

    internal static RegistrationRequest Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var incarnation = reader.ReadUuid();
        return MetadataRecordCodec.Read(bytes[UuidBytes..]) is [RegisterBrokerRecord record]
            ? new RegistrationRequest(incarnation, record.Broker)
            : throw new MalformedMessageException("A registration must contain exactly one RegisterBrokerRecord.");
    }
}

/// <summary>Encodes the registered brokers. Wire format: one metadata record per broker.</summary>
internal static class RegisteredBrokersCodec
{
    internal static ReadOnlyMemory<byte> Encode(IEnumerable<BrokerImage> brokers)
    {
        var output = new ArrayBufferWriter<byte>(256);
        MetadataRecordCodec.Write(output, [.. brokers.Select(static broker => new RegisterBrokerRecord(broker))]);
        return output.WrittenMemory;
    }

    /// <exception cref="MetadataFormatException">The data is corrupt or from a later release.</exception>
    internal static IEnumerable<BrokerImage> Decode(ReadOnlyMemory<byte> bytes) =>
        MetadataRecordCodec.Read(bytes).OfType<RegisterBrokerRecord>().Select(static record => record.Broker);
}

/// <summary>
/// Encodes a Kafka error code and message. Wire format: error int16 · message, a nullable compact string.
/// </summary>
internal static class ResultCodec
{
    internal static ReadOnlyMemory<byte> Encode(MetadataResult result)
    {
        var output = new ArrayBufferWriter<byte>(64);
        var writer = new KafkaWriter(output);
        writer.WriteInt16((short)result.Error);
        writer.WriteString(result.Message, flexible: true);
        writer.Complete();
        return output.WrittenMemory;
    }

    internal static MetadataResult Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        return new MetadataResult((ErrorCode)reader.ReadInt16(), reader.ReadNullableString(flexible: true));
    }
}

/// <summary>
/// A broker heartbeat. Wire format: node uuid · incarnation uuid · applied int64 · state int8 · clock int64, ms since
/// the Unix epoch · holds format level int8.
/// </summary>
/// <param name="NodeUuid">The id of the broker's data directory.</param>
/// <param name="Incarnation">The id of the broker's process.</param>
/// <param name="Applied">The last metadata index that the broker has applied, including opening its partitions.</param>
/// <param name="IsStopping">True when the broker is shutting down.</param>
internal readonly record struct BrokerHeartbeatMessage(
    Guid NodeUuid,
    Guid Incarnation,
    LogIndex Applied,
    bool IsStopping
)
{
    /// <summary>The broker's wall-clock time.</summary>
    internal DateTimeOffset Clock { get; init; }

    /// <summary>True if the broker has <c>cluster.holdFormatLevel</c> set.</summary>
    internal bool HoldsFormatLevel { get; init; }

    internal ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(64);
        var writer = new KafkaWriter(output);
        writer.WriteUuid(NodeUuid);
        writer.WriteUuid(Incarnation);
        writer.WriteInt64(Applied.Value);
        writer.WriteBoolean(IsStopping);
        writer.WriteInt64(Clock.ToUnixTimeMilliseconds());
        writer.WriteBoolean(HoldsFormatLevel);
        writer.Complete();
        return output.WrittenMemory;
    }

    internal static BrokerHeartbeatMessage Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        return new BrokerHeartbeatMessage(
            reader.ReadUuid(),
            reader.ReadUuid(),
            new LogIndex(reader.ReadInt64()),
            reader.ReadBoolean()
        )
        {
            Clock = ClockOf(reader.ReadInt64()),
            HoldsFormatLevel = reader.ReadBoolean(),
        };
    }

    /// <summary>Clamps out-of-range times, so that even a wildly wrong clock is reported as skew.</summary>
    private static DateTimeOffset ClockOf(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(
                unixMs,
                DateTimeOffset.MinValue.ToUnixTimeMilliseconds(),
                DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            )
        );
}

/// <summary>A broker's status in a heartbeat response. One byte on the wire; numbers are never reused.</summary>
internal enum BrokerHeartbeatStatus : byte
{
    Active = 0,

    Fenced = 1,

    /// <summary>Not registered with this identity; the broker must register again.</summary>
    Unknown = 2,
}

/// <summary>Encodes a block of producer ids. Wire format: error int16 · first int64 · count int32.</summary>
internal static class ProducerIdBlockCodec
{
    internal static ReadOnlyMemory<byte> Encode(ProducerIdBlock block)
    {
        var output = new ArrayBufferWriter<byte>(16);
        var writer = new KafkaWriter(output);
        writer.WriteInt16((short)block.Error);
        writer.WriteInt64(block.FirstId);
        writer.WriteInt32(block.Count);
        writer.Complete();
        return output.WrittenMemory;
    }

    internal static ProducerIdBlock Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        return new ProducerIdBlock((ErrorCode)reader.ReadInt16(), reader.ReadInt64(), reader.ReadInt32());
    }
}

/// <summary>Encodes the names of topics to create. Wire format: count, then one compact string per topic.</summary>
internal static class TopicNamesCodec
{
    internal static ReadOnlyMemory<byte> Encode(IReadOnlyCollection<string> names)
    {
        var output = new ArrayBufferWriter<byte>(64);
        var writer = new KafkaWriter(output);
        writer.WriteCount(names.Count, flexible: true);
        foreach (var name in names)
            writer.WriteString(name, flexible: true);
        writer.Complete();
        return output.WrittenMemory;
    }

    internal static ImmutableArray<string> Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var names = ImmutableArray.CreateBuilder<string>();
        for (var left = MessageCount.Read(ref reader, itemBytesMin: 1); left > 0; left--)
            names.Add(reader.ReadString(flexible: true));
        return names.ToImmutable();
    }
}

/// <summary>
/// Encodes topic creation results. Wire format: count, then per topic: name · id (16 bytes) · error int16 · message ·
/// partitions int32 · replicas int16.
/// </summary>
internal static class CreatedTopicsCodec
{
    internal static ReadOnlyMemory<byte> Encode(IReadOnlyCollection<CreateTopicResult> results)
    {
        var output = new ArrayBufferWriter<byte>(256);
        var writer = new KafkaWriter(output);
        writer.WriteCount(results.Count, flexible: true);
        foreach (var result in results)
        {
            writer.WriteString(result.Name, flexible: true);
            writer.WriteUuid(result.TopicId);
            writer.WriteInt16((short)result.Error);
            writer.WriteString(result.Message, flexible: true);
            writer.WriteInt32(result.Partitions);
            writer.WriteInt16(result.ReplicationFactor);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    internal static ImmutableArray<CreateTopicResult> Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var results = ImmutableArray.CreateBuilder<CreateTopicResult>();
        for (var left = MessageCount.Read(ref reader, itemBytesMin: 26); left > 0; left--)
        {
            results.Add(
                new CreateTopicResult
                {
                    Name = reader.ReadString(flexible: true),
                    TopicId = reader.ReadUuid(),
                    Error = (ErrorCode)reader.ReadInt16(),
                    Message = reader.ReadNullableString(flexible: true),
                    Partitions = reader.ReadInt32(),
                    ReplicationFactor = reader.ReadInt16(),
                }
            );
        }

        return results.ToImmutable();
    }
}

/// <summary>
/// Encodes the ids of deleted topics that a broker has fully removed. Wire format: count, then 16 bytes per id.
/// </summary>
internal static class TopicIdsCodec
{
    internal static ReadOnlyMemory<byte> Encode(IReadOnlyCollection<Guid> ids)
    {
        var output = new ArrayBufferWriter<byte>(64);
        var writer = new KafkaWriter(output);
        writer.WriteCount(ids.Count, flexible: true);
        foreach (var id in ids)
            writer.WriteUuid(id);
        writer.Complete();
        return output.WrittenMemory;
    }

    internal static ImmutableArray<Guid> Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var ids = ImmutableArray.CreateBuilder<Guid>();
        for (var left = MessageCount.Read(ref reader, itemBytesMin: 16); left > 0; left--)
            ids.Add(reader.ReadUuid());
        return ids.ToImmutable();
    }
}

/// <summary>Encodes broker ids. Wire format: count, then one int32 per broker.</summary>
internal static class BrokerIdsCodec
{
    internal static ReadOnlyMemory<byte> Encode(IReadOnlyCollection<int> ids)
    {
        var output = new ArrayBufferWriter<byte>(16);
        var writer = new KafkaWriter(output);
        writer.WriteCount(ids.Count, flexible: true);
        foreach (var id in ids)
            writer.WriteInt32(id);
        writer.Complete();
        return output.WrittenMemory;
    }

    internal static int[] Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var ids = new int[MessageCount.Read(ref reader, sizeof(int))];
        foreach (ref var id in ids.AsSpan())
            id = reader.ReadInt32();
        return ids;
    }
}

/// <summary>Reads and validates element counts from untrusted input.</summary>
internal static class MessageCount
{
    /// <exception cref="MalformedMessageException">The remaining bytes cannot hold that many elements.</exception>
    internal static int Read(ref KafkaReader reader, int itemBytesMin)
    {
        var stated = reader.ReadUnsignedVarint();
        if (stated == 0 || stated - 1 > (uint)(reader.Remaining / itemBytesMin))
            throw new MalformedMessageException(
                $"Invalid list length {stated - 1L} with {reader.Remaining} bytes remaining."
            );
        return (int)stated - 1;
    }
}

using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Protocol;

namespace RaftLog.Coordination;

/// <summary>
/// Keys and values of the coordinators' topics, as Kafka frames them.
/// <code>
///   key:   +---------------+-----------+      value: +---------+-----------+      value null: the key is gone
///          | record type   | key       |             | version | value     |
///          | int16         | never     |             | int16   |           |
///          |               | flexible  |             |         |           |
///          +---------------+-----------+             +---------+-----------+
/// </code>
/// </summary>
internal static class StoredMessages
{
    /// <summary>
    /// The parser's memory budget per input byte, plus a fixed minimum. Generous, because RaftLog or Kafka wrote the
    /// record.
    /// </summary>
    private const int MemoryPerByte = 64;

    private const int MemoryAtLeast = 1 << 16;

    internal static byte[] Bytes(short prefix, IWireMessage message, short version)
    {
        var output = new ArrayBufferWriter<byte>(sizeof(short) + message.ComputeSize(version));
        var writer = new KafkaWriter(output);
        writer.WriteInt16(prefix);
        message.Write(ref writer, version);
        writer.Complete();
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Parses a version-prefixed value. Returns null if the version is unknown to this release.</summary>
    internal static T? ReadVersioned<T>(byte[] value)
        where T : class, IWireMessage<T>
    {
        if (value.Length < sizeof(short))
            throw new MalformedMessageException("A stored value is too short to contain its version field.");
        var version = BinaryPrimitives.ReadInt16BigEndian(value);
        return T.Versions.Contains(version) ? Parse<T>(value.AsMemory(sizeof(short)), version) : null;
    }

    internal static T Parse<T>(ReadOnlyMemory<byte> bytes, short version)
        where T : class, IWireMessage<T>
    {
        var reader = new KafkaReader(bytes, ((long)bytes.Length * MemoryPerByte) + MemoryAtLeast);
        return T.Read(ref reader, version);
    }
}

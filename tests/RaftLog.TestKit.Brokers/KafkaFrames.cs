using System.Buffers.Binary;

namespace RaftLog.TestKit.Brokers;

/// <summary>The framing of the Kafka protocol: a big-endian size, followed by the content.</summary>
internal static class KafkaFrames
{
    internal static byte[] Framed(byte[] content)
    {
        var frame = new byte[sizeof(int) + content.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, content.Length);
        content.CopyTo(frame, sizeof(int));
        return frame;
    }
}

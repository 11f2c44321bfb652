using System.Buffers.Binary;

namespace RaftLog.TestKit.Brokers;

/// <summary>The framing of the Kafka protocol: a big-endian size, followed by the content.</summary>
internal static class KafkaFrames
{
    private const int ContentBytesMax = 128 << 20;

    internal static byte[] Framed(byte[] content)
    {
        var frame = new byte[sizeof(int) + content.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, content.Length);
        content.CopyTo(frame, sizeof(int));
        return frame;
    }

    /// <summary>Reads the next frame's content; null if the stream ends before the frame begins.</summary>
    /// <exception cref="EndOfStreamException">The stream ends within the frame.</exception>
    /// <exception cref="InvalidDataException">The frame's size is out of range.</exception>
    internal static async Task<byte[]?> ReadAsync(Stream stream, CancellationToken cancel = default)
    {
        var prefix = new byte[sizeof(int)];
        var read = await stream.ReadAsync(prefix, cancel);
        if (read == 0)
            return null;
        await stream.ReadExactlyAsync(prefix.AsMemory(read), cancel);
        var size = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if (size is < 0 or > ContentBytesMax)
            throw new InvalidDataException($"A frame's size is {size}; expected 0 to {ContentBytesMax} bytes.");
        var content = new byte[size];
        await stream.ReadExactlyAsync(content, cancel);
        return content;
    }
}

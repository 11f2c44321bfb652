using System.Buffers.Binary;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// The prototype's wire format: length prefix, partition, one batch. Each frame gets an empty response frame, in order.
/// A leader forwards the bitwise complement of the partition, so followers do not forward the frame again.
/// </summary>
internal static class PrototypeFrames
{
    internal const int SizeBytes = sizeof(int);
    internal const int HeaderBytes = SizeBytes + sizeof(int);
    internal const int PartitionsMax = 1024;

    internal static byte[] Of(int partition, ReadOnlySpan<byte> batch)
    {
        var frame = new byte[HeaderBytes + batch.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - SizeBytes);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(SizeBytes), partition);
        batch.CopyTo(frame.AsSpan(HeaderBytes));
        return frame;
    }
}

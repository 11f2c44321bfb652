using System.Buffers.Binary;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// What goes over the prototype's connections: the size of the rest, a partition, one batch. Each is answered by an
/// empty frame, in order. A leader complements the partition of what it passes on: that goes no further.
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

using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.Records.Compression;

/// <summary>Exposes a buffer writer as a <see cref="Stream"/> for encoders that require one.</summary>
internal sealed class BufferWriterStream(IBufferWriter<byte> destination) : WriteOnlyStream
{
    public override void Write(ReadOnlySpan<byte> buffer) => destination.Write(buffer);

    public override void Flush() { }
}

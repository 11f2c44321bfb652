using System.Buffers;
using System.IO.Compression;

namespace RaftLog.Records.Compression;

/// <summary>Decompresses one or more concatenated gzip members.</summary>
internal sealed class GzipDecompressor(int outputBytesMax) : FrameDecompressor(outputBytesMax)
{
    private readonly GZipDecoder _decoder = new();

    public override void Dispose() => _decoder.Dispose();

    protected override OperationStatus Decode(
        ReadOnlySpan<byte> source,
        Span<byte> destination,
        out int consumed,
        out int written
    ) => _decoder.Decompress(source, destination, out consumed, out written);

    protected override void Reset() => _decoder.Reset();

    /// <summary>Ignores trailing bytes that cannot start a member. Stored batches may have them.</summary>
    protected override bool IsNextFrame(ReadOnlySpan<byte> rest) => rest is [0x1F] or [0x1F, 0x8B, ..];
}

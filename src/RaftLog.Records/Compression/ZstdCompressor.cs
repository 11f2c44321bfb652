using System.Buffers;
using System.IO.Compression;
using RaftLog.Primitives;

namespace RaftLog.Records.Compression;

/// <summary>Compresses a block as one zstd frame that states its content size. Thread-safe.</summary>
internal static class ZstdCompressor
{
    /// <summary>
    /// The one idle encoder of the process. It has the default level, which needs under 4 MiB for any block.
    /// </summary>
    private static ZstandardEncoder? Spare;

    internal static void Compress(ReadOnlySpan<byte> source, IBufferWriter<byte> destination, int? level)
    {
        var quality = Math.Clamp(
            level ?? ZstandardCompressionOptions.DefaultQuality,
            ZstandardCompressionOptions.MinQuality,
            ZstandardCompressionOptions.MaxQuality
        );
        var isReused = quality == ZstandardCompressionOptions.DefaultQuality;
        var span = destination.GetSpan(checked((int)ZstandardEncoder.GetMaxCompressedLength(source.Length)));
        var encoder = (isReused ? Interlocked.Exchange(ref Spare, null) : null) ?? new(quality);
        var status = encoder.Compress(source, span, out _, out var written, isFinalBlock: true);
        encoder.Reset();
        var unused = isReused ? Interlocked.Exchange(ref Spare, encoder) : encoder;
        unused?.Dispose();
        Invariant.Check(status == OperationStatus.Done, "A zstd frame fits in its maximum length.");
        destination.Advance(written);
    }
}

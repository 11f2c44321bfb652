using K4os.Compression.LZ4.Streams;

namespace RaftLog.Records.Compression;

/// <summary>
/// Decompresses one or more concatenated LZ4 frames, with independent or chained blocks. The content size and checksums
/// are verified if present. Frames that need a dictionary are rejected.
/// </summary>
internal sealed class Lz4Decompressor(int outputBytesMax) : StreamDecompressor(outputBytesMax)
{
    protected override Stream Open(Stream compressed) => LZ4Stream.Decode(compressed);
}

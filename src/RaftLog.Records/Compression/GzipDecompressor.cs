using System.IO.Compression;

namespace RaftLog.Records.Compression;

/// <summary>Decompresses one or more concatenated gzip members.</summary>
/// <remarks>
/// <see cref="GZipStream"/> accepts a member with a truncated trailer (CRC and length), which other decoders reject. To
/// detect this, an empty member is appended to the input. After a complete member it adds no output. After a truncated
/// member, the appended bytes are read as the missing trailer, so the trailer check fails.
/// </remarks>
internal sealed class GzipDecompressor(int outputBytesMax) : StreamDecompressor(outputBytesMax, EmptyMember)
{
    /// <summary>
    /// An empty gzip member: a header without options, an empty final deflate block, CRC 0 and length 0.
    /// </summary>
    private static readonly byte[] EmptyMember = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0xFF, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0];

    protected override Stream Open(Stream compressed) => new GZipStream(compressed, CompressionMode.Decompress);
}

using System.IO.Compression;

namespace RaftLog.Records.Compression;

/// <summary>Deflate without a header or checksum (RFC 1951), for small values.</summary>
public static class RawDeflate
{
    /// <summary>Returns the compressed bytes.</summary>
    public static byte[] Compress(ReadOnlySpan<byte> source)
    {
        using var output = new MemoryStream();
        using (var deflater = new DeflateStream(output, CompressionLevel.Optimal))
            deflater.Write(source);
        return output.ToArray();
    }

    /// <summary>Returns null if the input is corrupt. The output can be 1,000 times as long.</summary>
    public static byte[]? Decompress(byte[] source)
    {
        using var inflater = new DeflateStream(new MemoryStream(source), CompressionMode.Decompress);
        using var output = new MemoryStream();
        try
        {
            inflater.CopyTo(output);
            return output.ToArray();
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}

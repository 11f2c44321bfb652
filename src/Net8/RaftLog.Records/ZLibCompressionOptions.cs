using Level = System.IO.Compression.CompressionLevel;

namespace RaftLog.Records;

/// <summary>Converts a zlib level to the nearest of the three that .NET 8 offers: 1, 6 and 9.</summary>
internal sealed class ZLibCompressionOptions
{
    internal int CompressionLevel { get; init; }

    public static implicit operator Level(ZLibCompressionOptions options) =>
        options.CompressionLevel switch
        {
            <= 3 => Level.Fastest,
            <= 7 => Level.Optimal,
            _ => Level.SmallestSize,
        };
}

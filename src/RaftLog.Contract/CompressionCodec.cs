namespace RaftLog.Records;

/// <summary>
/// The compression codec of a record batch: the lowest three bits of the batch attributes. Values 5 to 7 are
/// unassigned.
/// </summary>
public enum CompressionCodec : byte
{
    /// <summary>No compression.</summary>
    None = 0,

    /// <summary>Gzip (RFC 1952).</summary>
    Gzip = 1,

    /// <summary>Raw snappy block, or a sequence of them in xerial framing.</summary>
    Snappy = 2,

    /// <summary>LZ4 frame format.</summary>
    Lz4 = 3,

    /// <summary>Zstandard (RFC 8878).</summary>
    Zstd = 4,
}

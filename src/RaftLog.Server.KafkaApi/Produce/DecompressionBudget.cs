namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>Limits the bytes that one Produce request decompresses, and so its CPU time.</summary>
/// <param name="batchBytesMax">The limit for one batch.</param>
internal struct DecompressionBudget(int batchBytesMax)
{
    /// <summary>A request may decompress this much, plus <see cref="CompressionRatioMax"/> times its size.</summary>
    private const long BytesMin = 128 << 20;
    private const long CompressionRatioMax = 32;

    private long _left = BytesMin;

    /// <summary>The maximum decompressed size of the next batch.</summary>
    internal readonly int BytesMax => (int)Math.Clamp(_left, 0, batchBytesMax);

    /// <summary>Counts a batch, valid or not.</summary>
    internal void Charge(int bytes, int decompressedBytes) =>
        _left += (CompressionRatioMax * bytes) - decompressedBytes;
}

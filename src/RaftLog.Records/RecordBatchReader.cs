using RaftLog.Records.Compression;

namespace RaftLog.Records;

/// <summary>
/// Gives access to all records of a batch, decompressing them into a pooled buffer when needed. The caller must dispose
/// the reader, after which the records are no longer valid.
/// </summary>
public readonly ref struct RecordBatchReader : IDisposable
{
    private readonly PooledBuffer? _decompressed;

    /// <summary>Opens one whole batch whose frame has been checked. Does not verify the CRC.</summary>
    /// <param name="batch">The batch; must stay valid while this is in use.</param>
    /// <param name="decompressedBytesMax">The limit on the decompressed size, which bounds memory and CPU time.</param>
    public RecordBatchReader(ReadOnlySpan<byte> batch, int decompressedBytesMax)
    {
        Header = new RecordBatchHeader(batch);
        var block = batch[RecordBatchHeader.Bytes..];
        if (Header.Codec == CompressionCodec.None)
        {
            Block = block;
            return;
        }

        _decompressed = new PooledBuffer((int)Math.Min(4L * block.Length, decompressedBytesMax));
        Fault = RecordCompression.Decompress(Header.Codec, block, _decompressed, decompressedBytesMax);
        if (Fault == RecordFault.None)
            Block = _decompressed.Written;
    }

    /// <summary>The batch's header.</summary>
    public RecordBatchHeader Header { get; }

    /// <summary>The decompression error, if any. After an error there are no records.</summary>
    public RecordFault Fault { get; }

    /// <summary>The uncompressed records, one after the other.</summary>
    public ReadOnlySpan<byte> Block { get; }

    /// <summary>
    /// Enumerates the records; empty if there is a <see cref="Fault"/>. Check <see cref="RecordEnumerator.Fault"/>
    /// afterwards.
    /// </summary>
    public RecordEnumerator Records => new(Block, Fault == RecordFault.None ? Header.RecordsCount : 0);

    /// <summary>Returns the decompression buffer to the pool.</summary>
    public void Dispose() => _decompressed?.Dispose();
}

namespace RaftLog.Records.Compression;

/// <summary>
/// Decompresses one untrusted block incrementally. Converts decoder exceptions to
/// <see cref="RecordFault.CompressionInvalid"/> and enforces the output limit.
/// </summary>
/// <param name="outputBytesMax">
/// The output limit. It also bounds CPU time, because every decoder is linear in input plus output.
/// </param>
/// <remarks>
/// Not thread-safe. Use for one block, then dispose. The source is not retained, so pass the same source to every call.
/// </remarks>
internal abstract class Decompressor(int outputBytesMax) : IDisposable
{
    private int _remaining = outputBytesMax;
    private RecordFault _fault;

    public int OutputBytes { get; private set; }

    /// <summary>The number of output bytes still allowed.</summary>
    protected int Remaining => _remaining;

    /// <summary>
    /// Creates a decoder for <paramref name="codec"/>. Returns null for <c>None</c> and for unknown codecs.
    /// </summary>
    public static Decompressor? TryCreate(CompressionCodec codec, int outputBytesMax) =>
        codec switch
        {
            CompressionCodec.Gzip => new GzipDecompressor(outputBytesMax),
            CompressionCodec.Snappy => new SnappyDecompressor(outputBytesMax),
            CompressionCodec.Lz4 => new Lz4Decompressor(outputBytesMax),
            CompressionCodec.Zstd => new ZstdDecompressor(outputBytesMax),
            _ => null,
        };

    /// <summary>
    /// Decompresses into <paramref name="destination"/>, which must not be empty. Zero bytes written without a fault
    /// means end of data.
    /// </summary>
    public RecordFault Read(ReadOnlySpan<byte> source, Span<byte> destination, out int written)
    {
        written = 0;
        if (_fault != RecordFault.None)
            return _fault;

        // Read one byte past the limit, to distinguish a block that exactly fits from an oversized block.
        var allowed = destination[..(int)Math.Min(destination.Length, _remaining + 1L)];
        try
        {
            written = ReadSome(source, allowed);
        }
        catch (Exception thrown) when (thrown is not OutOfMemoryException)
        {
            _fault = RecordFault.CompressionInvalid;
        }

        if (written < 0)
            _fault = RecordFault.CompressionInvalid;
        else if (written > _remaining)
            _fault = RecordFault.DecompressedTooLarge;
        if (_fault != RecordFault.None)
            written = 0;
        _remaining -= written;
        OutputBytes += written;
        return _fault;
    }

    public abstract void Dispose();

    /// <summary>
    /// Decodes more data. Returns the bytes written, 0 at the end, or <see cref="Invalid"/> for bad input. May throw
    /// any exception.
    /// </summary>
    protected abstract int ReadSome(ReadOnlySpan<byte> source, Span<byte> destination);

    /// <summary>Returned by <see cref="ReadSome"/> for malformed input.</summary>
    protected const int Invalid = -1;

    /// <summary>Returned by <see cref="ReadSome"/> when the block's declared size exceeds the limit.</summary>
    protected const int LimitExceeded = int.MaxValue;
}

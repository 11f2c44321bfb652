using System.Buffers;
using System.IO.Compression;

namespace RaftLog.Records.Compression;

/// <summary>
/// Decompresses one or more concatenated zstd frames. The content size is optional; dictionaries are rejected.
/// </summary>
internal sealed class ZstdDecompressor(int outputBytesMax) : FrameDecompressor(outputBytesMax)
{
    /// <summary>
    /// Limits the window to 128 MiB; the format allows terabytes. The Java producer declares the window size of its
    /// compression level, regardless of the batch size. That window is 128 MiB at level 22, the maximum
    /// <c>compression.zstd.level</c>. The decoder reserves the whole window but touches only the decoded part, which
    /// the output limit bounds.
    /// </summary>
    private const int WindowLogMax = 27;

    /// <summary>A decoder keeps the memory that it has touched, so it is not reused after a larger output.</summary>
    private const int ReusedOutputBytesMax = 2 << 20;

    /// <summary>The one idle decoder of the process. Reuse saves the page faults of a new window.</summary>
    private static ZstandardDecoder? Spare;

    private readonly ZstandardDecoder _decoder = Interlocked.Exchange(ref Spare, null) ?? new(WindowLogMax);
    private bool _isDisposed;

    public override void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _decoder.Reset();
        var unused = OutputBytes > ReusedOutputBytesMax ? _decoder : Interlocked.Exchange(ref Spare, _decoder);
        unused?.Dispose();
    }

    protected override OperationStatus Decode(
        ReadOnlySpan<byte> source,
        Span<byte> destination,
        out int consumed,
        out int written
    ) => _decoder.Decompress(source, destination, out consumed, out written);

    protected override void Reset() => _decoder.Reset();

    protected override bool IsNextFrame(ReadOnlySpan<byte> rest) => !rest.IsEmpty;
}

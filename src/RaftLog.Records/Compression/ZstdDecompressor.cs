using System.Buffers;
using ZstdSharp.Unsafe;

namespace RaftLog.Records.Compression;

/// <summary>
/// Decompresses one or more concatenated zstd frames. The content size is optional; dictionaries are rejected.
/// </summary>
internal sealed class ZstdDecompressor : Decompressor
{
    /// <summary>
    /// Limits the window to 128 MiB; the format allows terabytes. The Java producer declares the window size of its
    /// compression level, regardless of the batch size. That window is 128 MiB at level 22, the maximum
    /// <c>compression.zstd.level</c>. The decoder reserves the whole window but touches only the decoded part, which
    /// the output limit bounds.
    /// </summary>
    internal const int WindowLogMax = 27;

    private readonly ZstdSharp.Decompressor _decoder = new();
    private int _position;
    private bool _insideFrame;

    public ZstdDecompressor(int outputBytesMax)
        : base(outputBytesMax) => _decoder.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, WindowLogMax);

    public override void Dispose() => _decoder.Dispose();

    protected override int ReadSome(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        while (true)
        {
            // At the end of the input the decoder may still hold output, so call it until it makes no progress.
            if (_position == source.Length && !_insideFrame)
                return 0;
            var status = _decoder.UnwrapStream(source[_position..], destination, out var consumed, out var written);
            _position += consumed;
            _insideFrame = status != OperationStatus.Done;
            if (written > 0)
                return written;
            if (consumed == 0)
                return _insideFrame ? Invalid : 0;
        }
    }
}

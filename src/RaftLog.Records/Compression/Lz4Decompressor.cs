using K4os.Compression.LZ4.Streams;

namespace RaftLog.Records.Compression;

/// <summary>
/// Decompresses one or more concatenated LZ4 frames, with independent or chained blocks. The content size and checksums
/// are verified if present. Frames that need a dictionary are rejected.
/// </summary>
internal sealed class Lz4Decompressor(int outputBytesMax) : Decompressor(outputBytesMax)
{
    private readonly BorrowedStream _input = new();
    private Stream? _output;

    public override void Dispose() => _output?.Dispose();

    protected override unsafe int ReadSome(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        fixed (byte* start = source)
        {
            _input.Attach(start, source.Length);
            try
            {
                _output ??= LZ4Stream.Decode(_input);
                return ReadAcrossFrames(_output, destination);
            }
            finally
            {
                _input.Detach();
            }
        }
    }

    /// <summary>
    /// Reads across frame boundaries. The K4os LZ4 library returns 0 bytes for an empty frame even if more frames
    /// follow. So a result of 0 means end of data only if the read consumed no input.
    /// </summary>
    private int ReadAcrossFrames(Stream output, Span<byte> destination)
    {
        while (true)
        {
            var position = _input.Position;
            var read = output.Read(destination);
            if (read != 0 || _input.Position == position)
                return read;
        }
    }
}

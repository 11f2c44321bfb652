namespace RaftLog.Records.Compression;

/// <summary>A decompressor around a library that reads from a stream.</summary>
/// <param name="outputBytesMax">See <see cref="Decompressor"/>.</param>
/// <param name="tail">Extra bytes to feed to the library after the block.</param>
internal abstract class StreamDecompressor(int outputBytesMax, ReadOnlyMemory<byte> tail = default)
    : Decompressor(outputBytesMax)
{
    private readonly BorrowedStream _input = new(tail);
    private Stream? _output;

    public override void Dispose() => _output?.Dispose();

    /// <summary>Wraps the decoder around the compressed bytes.</summary>
    protected abstract Stream Open(Stream compressed);

    protected sealed override unsafe int ReadSome(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        fixed (byte* start = source)
        {
            _input.Attach(start, source.Length);
            try
            {
                _output ??= Open(_input);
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

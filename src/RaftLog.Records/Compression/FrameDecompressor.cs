using System.Buffers;

namespace RaftLog.Records.Compression;

/// <summary>Decompresses concatenated frames with a decoder that stops at the end of each frame.</summary>
internal abstract class FrameDecompressor(int outputBytesMax) : Decompressor(outputBytesMax)
{
    private int _position;
    private bool _isInsideFrame;

    protected abstract OperationStatus Decode(
        ReadOnlySpan<byte> source,
        Span<byte> destination,
        out int consumed,
        out int written
    );

    /// <summary>Prepares the decoder for the next frame.</summary>
    protected abstract void Reset();

    /// <summary>Returns whether the bytes after a complete frame must be another frame.</summary>
    protected abstract bool IsNextFrame(ReadOnlySpan<byte> rest);

    protected sealed override int ReadSome(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        // At the end of the input the decoder may still hold output, so call it until it makes no progress.
        while (_isInsideFrame || (_position == 0 ? !source.IsEmpty : IsNextFrame(source[_position..])))
        {
            var status = Decode(source[_position..], destination, out var consumed, out var written);
            _position += consumed;
            _isInsideFrame = status != OperationStatus.Done;
            if (status == OperationStatus.InvalidData || (_isInsideFrame && consumed == 0 && written == 0))
                return Invalid;
            if (!_isInsideFrame)
                Reset();
            if (written > 0)
                return written;
        }

        return 0;
    }
}

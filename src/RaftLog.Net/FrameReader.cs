using System.Buffers;
using System.Buffers.Binary;

namespace RaftLog.Net;

/// <summary>
/// Splits a stream into frames.
/// <code>
/// 0            4                     4 + length
/// | int32      | content             |     big-endian; the length counts the content only
/// </code>
/// The length is validated before waiting for the content.
/// </summary>
public static class FrameReader
{
    /// <summary>The size of the length prefix.</summary>
    public const int PrefixBytes = sizeof(int);

    /// <summary>Takes the next frame off the front of <paramref name="buffer"/>.</summary>
    /// <param name="buffer">
    /// The received bytes. Advanced past the frame on <see cref="FrameStatus.Done"/>, otherwise unchanged.
    /// </param>
    /// <param name="contentBytesMax">The longest content to accept.</param>
    /// <param name="content">The frame's content; may span segments.</param>
    /// <param name="contentBytes">
    /// The value of the length prefix, even if invalid; -1 if the prefix has not fully arrived.
    /// </param>
    public static FrameStatus TryRead(
        ref ReadOnlySequence<byte> buffer,
        int contentBytesMax,
        out ReadOnlySequence<byte> content,
        out int contentBytes
    )
    {
        content = default;
        contentBytes = -1;
        if (!TryReadPrefix(buffer, out var length))
            return FrameStatus.NeedMoreData;
        contentBytes = length;
        if (length <= 0 || length > contentBytesMax)
            return FrameStatus.InvalidLength;
        if (buffer.Length - PrefixBytes < length)
            return FrameStatus.NeedMoreData;
        content = buffer.Slice(PrefixBytes, length);
        buffer = buffer.Slice(content.End);
        return FrameStatus.Done;
    }

    private static bool TryReadPrefix(in ReadOnlySequence<byte> buffer, out int length)
    {
        var first = buffer.FirstSpan;
        if (first.Length >= PrefixBytes)
        {
            length = BinaryPrimitives.ReadInt32BigEndian(first);
            return true;
        }

        length = 0;
        if (buffer.Length < PrefixBytes)
            return false;
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        return true;
    }
}

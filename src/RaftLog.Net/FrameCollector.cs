using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.Net;

/// <summary>
/// Assembles a connection's frames into contiguous memory. A large frame is copied to its buffer as it arrives, while
/// the bytes are in the CPU cache. A small frame is read in place.
/// </summary>
/// <remarks>
/// The buffer for a large frame is rented only after a sixteenth of the frame has arrived, so a length prefix alone
/// costs no memory. Between two reads, the caller first charges its memory budget with <see cref="WantedBytes"/> and
/// then calls <see cref="Prepare"/>. Not thread-safe.
/// </remarks>
/// <param name="pool">The pool for frame buffers.</param>
/// <param name="contentBytesMax">The longest content to accept.</param>
public sealed class FrameCollector(PayloadPool pool, int contentBytesMax)
{
    /// <summary>
    /// The content length above which a frame gets a separate buffer. Shorter content fits in one pipe block.
    /// </summary>
    public const int CollectedBytesMin = 64 << 10;

    private const int AnnouncedPerArrivedMax = 16;

    private Payload? _collected;
    private int _collectedBytes;
    private int _dueBytes;

    /// <summary>The longest content to accept; may change between frames.</summary>
    public int ContentBytesMax { get; set; } = contentBytesMax;

    /// <summary>
    /// The memory that the incoming frame needs after <see cref="Prepare"/>: either the bytes received so far or its
    /// full length.
    /// </summary>
    public int WantedBytes { get; private set; }

    /// <summary>
    /// The part of a large frame that may be received in place, followed by <see cref="Advance"/>; otherwise empty. It
    /// excludes the last byte, so that every frame is completed by <see cref="TryRead"/>.
    /// </summary>
    public Memory<byte> Missing =>
        _collected is null || _collectedBytes == 0 ? default : _collected.Memory[_collectedBytes..^1];

    /// <summary>Consumes bytes that the caller has written to the start of <see cref="Missing"/>.</summary>
    public void Advance(int bytes) => _collectedBytes += bytes;

    /// <summary>Takes the next frame off the front of <paramref name="buffer"/>.</summary>
    /// <param name="buffer">The received bytes; on return, the unconsumed remainder.</param>
    /// <param name="frame">The frame, to be disposed of before the pipe is advanced.</param>
    /// <param name="contentBytes">As with <see cref="FrameReader.TryRead"/>.</param>
    public FrameStatus TryRead(ref ReadOnlySequence<byte> buffer, out ContiguousFrame frame, out int contentBytes)
    {
        if (_collected is not null)
            return Collect(_collected, ref buffer, out frame, out contentBytes);
        var status = FrameReader.TryRead(ref buffer, ContentBytesMax, out var content, out contentBytes);
        frame = status == FrameStatus.Done ? new ContiguousFrame(content, pool) : default;
        var isDue =
            status == FrameStatus.NeedMoreData
            && contentBytes > CollectedBytesMin
            && buffer.Length >= contentBytes / AnnouncedPerArrivedMax;
        _dueBytes = isDue ? contentBytes : 0;
        WantedBytes = isDue ? contentBytes : (int)Math.Min(buffer.Length, ContentBytesMax);
        return status;
    }

    /// <summary>Rents the buffer for the incoming frame, if enough of the frame has arrived.</summary>
    public void Prepare()
    {
        if (_dueBytes == 0)
            return;
        _collected = pool.Rent(_dueBytes);
        _dueBytes = 0;
    }

    /// <summary>Discards a partially received frame.</summary>
    public void Abandon()
    {
        _collected?.Release();
        _collected = null;
    }

    private FrameStatus Collect(
        Payload collected,
        ref ReadOnlySequence<byte> buffer,
        out ContiguousFrame frame,
        out int contentBytes
    )
    {
        // Bytes that arrived before the buffer was rented were not consumed, so they still start with the length
        // prefix.
        if (_collectedBytes == 0)
            buffer = buffer.Slice(FrameReader.PrefixBytes);
        var piece = buffer.Slice(0, Math.Min(buffer.Length, collected.Length - _collectedBytes));
        piece.CopyTo(collected.Span[_collectedBytes..]);
        _collectedBytes += (int)piece.Length;
        buffer = buffer.Slice(piece.End);
        contentBytes = collected.Length;
        frame = default;
        if (_collectedBytes < collected.Length)
            return FrameStatus.NeedMoreData;
        frame = new ContiguousFrame(collected);
        _collected = null;
        _collectedBytes = 0;
        return FrameStatus.Done;
    }
}

using System.Buffers;

namespace RaftLog.Net.Polling;

/// <summary>
/// A connection's unconsumed bytes, in a chain of pooled blocks. Holds no block while it is empty, so an idle
/// connection costs no buffer. Not thread-safe.
/// </summary>
internal sealed class ReceiveBuffer(SocketBlockPool blocks)
{
    private Segment? _head;
    private Segment? _tail;
    private Segment? _spare;
    private int _start;
    private int _end;

    internal bool IsEmpty => _head is null;

    // _tail is not null when _head is not null: they are set together.
    internal ReadOnlySequence<byte> Bytes => _head is null ? default : new(_head, _start, _tail!, _end);

    /// <summary>Returns the free space after the bytes. <see cref="Advance"/> must follow.</summary>
    internal Span<byte> GetSpan()
    {
        if (_tail is null || _end == _tail.Memory.Length)
        {
            var segment = _spare ?? new Segment();
            segment.Attach(blocks.Rent(), _tail);
            (_head, _tail, _spare, _end) = (_head ?? segment, segment, null, 0);
        }

        return _tail.Block.Span[_end..];
    }

    /// <summary>Appends the bytes that were written to the free space, if any.</summary>
    internal void Advance(int bytes)
    {
        _end += bytes;
        Consume(0);
    }

    /// <summary>Removes bytes from the start, and returns the blocks that become empty.</summary>
    internal void Consume(long bytes)
    {
        var start = _start + bytes;
        while (_head is { } head && (head == _tail ? _end : head.Memory.Length) is var length && start >= length)
        {
            start -= length;
            (_head, _spare) = (head.Detach(), head);
        }

        (_start, _tail) = _head is null ? (0, null) : ((int)start, _tail);
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        private IMemoryOwner<byte>? _owner;

        internal Memory<byte> Block { get; private set; }

        internal void Attach(IMemoryOwner<byte> owner, Segment? previous)
        {
            _owner = owner;
            Memory = Block = owner.Memory;
            RunningIndex = previous is null ? 0 : previous.RunningIndex + previous.Memory.Length;
            previous?.Next = this;
        }

        internal Segment? Detach()
        {
            var next = (Segment?)Next;
            _owner?.Dispose();

            // RunningIndex stays, because callers may compute a sequence's length after consuming it, as with a Pipe.
            (_owner, Next, Memory, Block) = (null, null, default, default);
            return next;
        }
    }
}

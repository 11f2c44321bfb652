namespace RaftLog.Records.Compression;

/// <summary>
/// Exposes a span as a <see cref="Stream"/> for decoders that require one. The span is attached for one call at a time;
/// only the position persists.
/// </summary>
internal sealed unsafe class BorrowedStream : Stream
{
    private byte* _start;
    private int _length;
    private int _position;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    /// <summary>Attaches <paramref name="length"/> bytes, which must stay pinned until <see cref="Detach"/>.</summary>
    public void Attach(byte* start, int length)
    {
        _start = start;
        _length = length;
    }

    public void Detach()
    {
        _start = null;
        _length = 0;
    }

    public override int Read(Span<byte> buffer)
    {
        var rest = new ReadOnlySpan<byte>(_start + _position, _length - _position);
        var count = Math.Min(buffer.Length, rest.Length);
        rest[..count].CopyTo(buffer);
        _position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int ReadByte()
    {
        Span<byte> one = stackalloc byte[1];
        return Read(one) == 0 ? -1 : one[0];
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}

using System.Net.Sockets;

namespace RaftLog.Client.Connections;

/// <summary>
/// A TCP stream that blocks the reading thread instead of using the runtime's async socket I/O. Async I/O wakes an
/// event thread and then pool threads that spin before sleeping, which costs more than a small response. Writes do not
/// block while the send buffer has room.
/// </summary>
internal sealed class SocketStream : Stream
{
    private readonly Socket _socket;
    private readonly Lock _writing = new();
    private Task _pendingWrite = Task.CompletedTask;
    private bool _isDrained;

    /// <param name="socket">
    /// A connected socket that has never been used asynchronously. The stream takes ownership.
    /// </param>
    internal SocketStream(Socket socket)
    {
        _socket = socket;
        _socket.Blocking = false;
    }

    internal Socket Socket => _socket;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(Span<byte> buffer)
    {
        while (true)
        {
            if (_isDrained)
                _socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
            var read = _socket.Receive(buffer, SocketFlags.None, out var error);
            // A read into an empty buffer only waits for data, so its result of 0 does not mean that the socket is
            // drained.
            _isDrained = read < buffer.Length || error == SocketError.WouldBlock;
            if (error == SocketError.Success)
                return read;
            if (error != SocketError.WouldBlock)
                throw ToException(error);
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_writing)
        {
            _pendingWrite.GetAwaiter().GetResult();
            WriteAll(buffer);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        lock (_writing)
        {
            buffer = buffer[Send(buffer.Span)..];
            return buffer.IsEmpty ? ValueTask.CompletedTask : new ValueTask(_pendingWrite = WriteRestAsync(buffer));
        }
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _socket.Dispose();
        base.Dispose(disposing);
    }

    private static IOException ToException(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new IOException(cause.Message, cause);
    }

    /// <summary>Sends as many bytes as fit in the send buffer.</summary>
    private int Send(ReadOnlySpan<byte> buffer)
    {
        var sent = _socket.Send(buffer, SocketFlags.None, out var error);
        return error switch
        {
            SocketError.Success => sent,
            SocketError.WouldBlock => 0,
            _ => throw ToException(error),
        };
    }

    /// <summary>
    /// Uses a dedicated thread. An async write would register the socket with the runtime, which would then also wake
    /// for all incoming data.
    /// </summary>
    private Task WriteRestAsync(ReadOnlyMemory<byte> rest) =>
        Task.Factory.StartNew(
            () => WriteAll(rest.Span),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private void WriteAll(ReadOnlySpan<byte> buffer)
    {
        while (true)
        {
            buffer = buffer[Send(buffer)..];
            if (buffer.IsEmpty)
                return;
            _socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectWrite);
        }
    }
}

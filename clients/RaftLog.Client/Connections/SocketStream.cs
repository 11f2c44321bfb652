using System.Net.Sockets;

namespace RaftLog.Client.Connections;

/// <summary>
/// The bytes of a TCP connection. Whoever reads waits with its own thread, and what arrives wakes nobody else: the runtime would have one thread see it and
/// others handle it, which then look for more work before they sleep, and that costs more than a small answer. Writing does not wait while there is room.
/// </summary>
internal sealed class SocketStream : Stream
{
    private readonly Socket _socket;
    private readonly Lock _writing = new();
    private Task _rest = Task.CompletedTask;
    private bool _isDrained;

    /// <param name="socket">Connected, without the runtime's asynchronous calls. It ends with the stream.</param>
    internal SocketStream(Socket socket)
    {
        _socket = socket;
        _socket.Blocking = false;
    }

    internal Socket Socket => _socket;

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => true;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <inheritdoc/>
    public override int Read(Span<byte> buffer)
    {
        while (true)
        {
            if (_isDrained) _socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
            var read = _socket.Receive(buffer, SocketFlags.None, out var error);
            _isDrained = read < buffer.Length || error == SocketError.WouldBlock; // an empty buffer asks whether there is anything
            if (error == SocketError.Success) return read;
            if (error != SocketError.WouldBlock) throw Broken(error);
        }
    }

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_writing)
        {
            _rest.GetAwaiter().GetResult();
            WriteAll(buffer);
        }
    }

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        lock (_writing)
        {
            buffer = buffer[Send(buffer.Span)..];
            return buffer.IsEmpty ? ValueTask.CompletedTask : new ValueTask(_rest = WriteRestAsync(buffer));
        }
    }

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing) _socket.Dispose();
        base.Dispose(disposing);
    }

    private static IOException Broken(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new IOException(cause.Message, cause);
    }

    /// <summary>As much as there is room for.</summary>
    private int Send(ReadOnlySpan<byte> buffer)
    {
        var sent = _socket.Send(buffer, SocketFlags.None, out var error);
        return error switch
        {
            SocketError.Success => sent,
            SocketError.WouldBlock => 0,
            _ => throw Broken(error),
        };
    }

    /// <summary>On a thread of its own: once the runtime had to wait for room, it would look at everything that arrives, too.</summary>
    private Task WriteRestAsync(ReadOnlyMemory<byte> rest) =>
        Task.Factory.StartNew(() => WriteAll(rest.Span), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void WriteAll(ReadOnlySpan<byte> buffer)
    {
        while (true)
        {
            buffer = buffer[Send(buffer)..];
            if (buffer.IsEmpty) return;
            _socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectWrite);
        }
    }
}

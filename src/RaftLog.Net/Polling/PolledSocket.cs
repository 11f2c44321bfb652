using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace RaftLog.Net.Polling;

/// <summary>
/// A non-blocking socket whose readiness a <see cref="SocketPoller"/> reports. One receive and one send may run at a
/// time; the other members are thread-safe.
/// </summary>
/// <remarks>
/// Never call the asynchronous methods of <see cref="Socket"/>. The runtime would register it with its own epoll
/// instance, and every message would then wake two threads.
/// </remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "Events race with Close, and the source has no timer.")]
internal sealed class PolledSocket
{
    private const int DiscardBufferBytes = 16 << 10;

    /// <summary>EAGAIN.</summary>
    private const int WouldBlock = 11;

    private readonly CancellationTokenSource _closed = new();
    private readonly SocketPoller _poller;
    private readonly int _key;
    private volatile ConnectionAbortedException? _abortReason;
    private volatile bool _isInputClosed;

    /// <summary>Takes ownership of a connected socket, unless it throws.</summary>
    internal PolledSocket(Socket socket, SocketPoller poller)
    {
        (socket.NoDelay, socket.Blocking) = (true, false);
        (Socket, _poller) = (socket, poller);
        _key = poller.Add(this);
    }

    internal Socket Socket { get; }

    internal Readiness Readable { get; } = new();

    /// <summary>True once either end has closed. A receive then never has to wait.</summary>
    internal bool IsInputClosed => _isInputClosed;

    /// <summary>Cancelled when either end closes, even if bytes are unread. Callbacks run on the thread pool.</summary>
    internal CancellationToken Closed => _closed.Token;

    private Readiness Writable { get; } = new();

    /// <summary>Resumes the waiting send and receive on this thread.</summary>
    internal void Handle(SocketEvents events)
    {
        if ((events & SocketEvents.Closed) != 0)
            MarkInputClosed();
        if ((events & (SocketEvents.Writable | SocketEvents.Closed)) != 0)
            Writable.Signal();
        if ((events & (SocketEvents.Readable | SocketEvents.Closed)) != 0)
            Readable.Signal();
    }

    /// <summary>Returns false if the receive would block.</summary>
    /// <param name="buffer">Not empty.</param>
    /// <param name="bytes">0 at the end of the stream and after an error.</param>
    /// <param name="failure">The reset or abort that ended the stream.</param>
    internal bool TryReceive(Span<byte> buffer, out int bytes, out Exception? failure)
    {
        try
        {
            bytes = LinuxSockets.Receive(Socket, buffer, out var error);
            failure = error is 0 or WouldBlock ? null : _abortReason ?? (Exception)Reset(error);
            return error != WouldBlock;
        }
        catch (ObjectDisposedException)
        {
            (bytes, failure) = (0, _abortReason ?? (Exception)Reset(SocketError.OperationAborted));
            return true;
        }
    }

    /// <summary>Completes when the kernel has accepted every byte.</summary>
    /// <exception cref="IOException">The connection is gone.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    internal ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        var sent = bytes.IsEmpty ? 0 : LinuxSockets.TrySend(Socket, bytes.Span);
        return sent == bytes.Length ? default : SendRestAsync(bytes[sent..]);
    }

    /// <summary>Like the other overload, with vectored I/O. Empties the list.</summary>
    internal async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        while (segments.Count > 0)
        {
            RemoveSent(segments, Socket.Send(segments, SocketFlags.None, out var error));
            if (error != SocketError.Success)
                await WaitUntilWritableAsync(error);
        }
    }

    /// <summary>Resets the connection. Pending and later receives and sends fail.</summary>
    internal void Abort(ConnectionAbortedException reason)
    {
        _abortReason ??= reason;
        Socket.Close(timeout: 0);
        Unregister();
    }

    /// <summary>Closes the connection after the bytes that the kernel has accepted.</summary>
    internal void Close()
    {
        if (_abortReason is not null)
            return;
        try
        {
            DiscardUnread();
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has already been reset.
        }

        Socket.Dispose();
        Unregister();
    }

    private static ConnectionResetException Reset(SocketError error) =>
        new($"the connection was closed ({error})", new SocketException((int)error));

    private static ConnectionResetException Reset(int errorNumber) =>
        new($"the connection was closed ({Marshal.GetPInvokeErrorMessage(errorNumber)})");

    private static void RemoveSent(List<ArraySegment<byte>> segments, int bytes)
    {
        var whole = 0;
        for (; whole < segments.Count && segments[whole].Count <= bytes; whole++)
            bytes -= segments[whole].Count;
        segments.RemoveRange(0, whole);
        if (bytes > 0)
            segments[0] = segments[0][bytes..];
    }

    private async ValueTask SendRestAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[Socket.Send(bytes.Span, SocketFlags.None, out var error)..];
            if (error != SocketError.Success)
                await WaitUntilWritableAsync(error);
        }
    }

    private Task WaitUntilWritableAsync(SocketError sendError)
    {
        if (sendError != SocketError.WouldBlock)
            throw Reset(sendError);
        var writable = new TaskCompletionSource();
        return Writable.TryWait(writable.SetResult) ? writable.Task : Task.CompletedTask;
    }

    /// <summary>Closing a socket with unread bytes sends a reset, which may destroy the last responses.</summary>
    private void DiscardUnread()
    {
        Span<byte> buffer = stackalloc byte[DiscardBufferBytes];
        var discarded = 0L;
        while (discarded < SocketTransport.BufferBytesMax && TryReceive(buffer, out var bytes, out _) && bytes > 0)
            discarded += bytes;
    }

    private void Unregister()
    {
        _poller.Remove(_key);
        MarkInputClosed();
        Readable.QueueSignal();
        Writable.QueueSignal();
    }

    private void MarkInputClosed()
    {
        _isInputClosed = true;
        _ = _closed.CancelAsync();
    }
}

using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace RaftLog.Net;

/// <summary>
/// An accepted connection that reads its socket only when the application reads. Kestrel's connections read ahead into
/// their pipe, so a large frame must be copied out of it. Here it can be received in place, from <see cref="Stream"/>.
/// </summary>
/// <remarks>
/// Only a read or a write notices that the remote end has closed, so only an abort cancels <c>ConnectionClosed</c>.
/// </remarks>
public sealed class OnDemandConnection : ConnectionContext, IDuplexPipe
{
    private const int ReadBytesMin = 4 << 10;

#pragma warning disable CA2213 // An abort may race with DisposeAsync, and this source has no timer to release.
    private readonly CancellationTokenSource _aborted = new();
#pragma warning restore CA2213
    private readonly NetworkStream _stream;
    private readonly PipeReader _input;
    private readonly PipeWriter _output;

    /// <summary>Takes ownership of a connected socket, unless it throws.</summary>
    internal OnDemandConnection(Socket socket, SocketBlockPool blocks)
    {
        socket.NoDelay = true;
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        _stream = new NetworkStream(socket, ownsSocket: true);
        _input = PipeReader.Create(
            _stream,
            new StreamPipeReaderOptions(blocks, blocks.BlockLength, ReadBytesMin, leaveOpen: true)
        );

        // The writer sends each buffer with its own system call. It does not use the pool's blocks, because a write may
        // outlive the connection.
        _output = PipeWriter.Create(
            _stream,
            new StreamPipeWriterOptions(minimumBufferSize: blocks.BlockLength, leaveOpen: true)
        );
        (Transport, ConnectionClosed) = (this, _aborted.Token);
    }

    /// <summary>The socket's stream. Read from it only while the input pipe holds no unconsumed bytes.</summary>
    public Stream Stream => _stream;

    /// <inheritdoc/>
    public override IDuplexPipe Transport { get; set; }

    /// <inheritdoc/>
    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    /// <inheritdoc/>
    public override IFeatureCollection Features { get; } = new FeatureCollection();

    /// <inheritdoc/>
    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    PipeReader IDuplexPipe.Input => _input;

    PipeWriter IDuplexPipe.Output => _output;

    /// <summary>Resets the connection. Pending and later reads and writes fail. Thread-safe.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        _aborted.Cancel();
        _stream.Socket.Close(timeout: 0);
    }

    /// <summary>Closes the connection. No read may be pending.</summary>
    public override async ValueTask DisposeAsync()
    {
        DiscardUnread();
        await _stream.DisposeAsync();
        await _input.CompleteAsync();
        await base.DisposeAsync();
    }

    /// <summary>Closing a socket with unread bytes sends a reset, which may destroy the last response.</summary>
    private void DiscardUnread()
    {
        try
        {
            if (_stream.Socket.Available > 0)
                _stream.Socket.Receive(stackalloc byte[ReadBytesMin]);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has already been reset.
        }
    }
}

using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using RaftLog.Net.Polling;

namespace RaftLog.Net;

/// <summary>
/// Creates each connection's <see cref="GatheringWriter"/>, and pools the state that a writer needs only while sending.
/// Thread-safe.
/// </summary>
public sealed class GatheringWriters
{
    private const int IdleMax = 64;

    private readonly Lock _lock = new();
    private readonly Stack<GatheringSend> _idle = new();

    /// <summary>
    /// The maximum size of one send. A value below the default also limits the unsent bytes that the kernel buffers,
    /// which count against a container's memory limit.
    /// </summary>
    public int SendBytesMax { get; init; } = DefaultSendBytesMax;

    private static int DefaultSendBytesMax { get; } = new SocketBuffers().SendBytesMax;

    /// <summary>
    /// Returns the writer for a connection's output. Falls back to the pipe's writer if the transport is neither a
    /// socket nor TLS.
    /// </summary>
    public PipeWriter WriterOf(ConnectionContext connection)
    {
        var output = connection.Transport.Output;
        if (connection.Features.Get<IMemoryPoolFeature>() is not { } memory)
            return output;
        var polled = (connection as PolledConnection)?.Socket;
        var socket = polled?.Socket ?? connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        if (socket is not null && SendBytesMax < DefaultSendBytesMax)
            LinuxSockets.LimitUnsentBytes(socket, SendBytesMax);
        Func<GatheringSend, ValueTask>? transmit =
            connection.Transport is TlsTransport secured ? send => send.WriteAsync(secured.Stream)
            : polled is not null ? send => send.SendAsync(polled)
            : socket is not null ? send => send.SendAsync(socket)
            : null;
        return transmit is null ? output : new GatheringWriter(transmit, output, memory.MemoryPool, this);
    }

    internal GatheringSend Rent()
    {
        lock (_lock)
        {
            if (_idle.TryPop(out var send))
                return send;
        }

        return new GatheringSend(SendBytesMax);
    }

    /// <summary>Returns <c>send</c> to the pool. It must have no socket call in progress.</summary>
    internal void Return(GatheringSend send)
    {
        var isReusable = send.IsReusable;
        send.Clear();
        lock (_lock)
        {
            if (isReusable && _idle.Count < IdleMax)
            {
                _idle.Push(send);
                return;
            }
        }

        send.Dispose();
    }
}

using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace RaftLog.Net.Polling;

/// <summary>Presents a <see cref="PolledSocket"/> to Kestrel as an accepted connection.</summary>
internal sealed class PolledConnection : ConnectionContext, IDuplexPipe, IMemoryPoolFeature
{
    /// <summary>Takes ownership of a connected socket, unless it throws.</summary>
    internal PolledConnection(Socket socket, SocketPoller poller, SocketBlockPool blocks)
    {
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        Socket = new PolledSocket(socket, poller);
        (Input, Output, MemoryPool) = (new PolledReader(Socket, blocks), new PolledWriter(Socket), blocks);
        (Transport, ConnectionClosed) = (this, Socket.Closed);
        Features.Set<IMemoryPoolFeature>(this);
    }

    public override IDuplexPipe Transport { get; set; }

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public MemoryPool<byte> MemoryPool { get; }

    internal PolledSocket Socket { get; }

    public override void Abort(ConnectionAbortedException abortReason) => Socket.Abort(abortReason);

    /// <summary>Closes the connection. No read may be pending.</summary>
    public override async ValueTask DisposeAsync()
    {
        Socket.Close();
        await Input.CompleteAsync();
        await base.DisposeAsync();
    }
}

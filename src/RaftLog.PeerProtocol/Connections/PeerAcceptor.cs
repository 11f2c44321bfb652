using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using RaftLog.Net;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Runs the TLS and peer handshakes on accepted connections, and tracks the established connections until they close.
/// </summary>
/// <param name="context">The state shared by all connections.</param>
/// <param name="onPeerConnected">Called when a peer completes a handshake, which shows that the peer is up.</param>
/// <param name="countersOf">Returns a peer's counters.</param>
internal sealed class PeerAcceptor(
    TransportContext context,
    Action<PeerIdentity> onPeerConnected,
    Func<NodeId, PeerCounters> countersOf
)
{
    private readonly ConcurrentDictionary<InboundConnection, Task> _connections = [];
    private int _pending;
    private volatile bool _isStopped;

    /// <summary>Serves one connection until it closes.</summary>
    internal async Task AcceptAsync(ConnectionContext transport)
    {
        if (_isStopped)
        {
            transport.Abort();
            return;
        }

        SslStream? secured = null;
        PipeReader? securedInput = null;
        try
        {
            var liveness = new Liveness();
            var stream = new DuplexPipeStream(transport.Transport);
            var (input, output) = (transport.Transport.Input, new StreamOutput(stream, liveness));
            using var deadline = new CancellationTokenSource(context.Options.HandshakeTimeout, context.Options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(
                deadline.Token,
                transport.ConnectionClosed,
                transport.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default
            );
            HandshakeResult? result;
            var isAdmitted = Interlocked.Increment(ref _pending) <= context.Options.PendingHandshakesMax;
            try
            {
                if (
                    isAdmitted
                    && context.Options.ServerTls is { } tls
                    && (context.Options.IsTlsRequired || await DetectTlsAsync(input, either.Token))
                )
                {
                    secured = new SslStream(stream);
                    await secured.AuthenticateAsServerAsync(tls(), either.Token);
                    input = securedInput = CreateReader(secured);
                    output = new StreamOutput(secured, liveness);
                }

                result = await HandshakeAsync(transport, input, output, isAdmitted, either.Token);
            }
            finally
            {
                Interlocked.Decrement(ref _pending);
            }

            if (result is not null)
                await ServeAsync(transport, result, new PeerInput(input, secured), output, liveness);
            else
                await transport.Transport.Output.CompleteAsync();
        }
        catch (Exception broken) when (IsConnectionFailure(broken))
        {
            var reason =
                broken is OperationCanceledException ? "the connection timed out or was closed" : broken.Message;
            if (!_isStopped)
                Log.HandshakeBroken(context.Logger, transport.RemoteEndPoint, reason);
            transport.Abort();
        }
        finally
        {
            if (securedInput is not null)
                await securedInput.CompleteAsync();
            if (secured is not null)
                await secured.DisposeAsync();
        }
    }

    /// <summary>Asks peers with RPC-only connections to reconnect. Called when this node joins its cluster.</summary>
    internal void RetireCallsOnly()
    {
        foreach (var connection in _connections.Keys)
        {
            if (connection.Handshake.IsCallsOnly)
                connection.Retire();
        }
    }

    internal void CheckSecrets()
    {
        foreach (var connection in _connections.Keys)
            context.CheckSecret(connection.Handshake, connection.Retire, connection.Close);
    }

    internal void Tick()
    {
        foreach (var connection in _connections.Keys)
            connection.Tick();
    }

    internal async Task StopAsync()
    {
        _isStopped = true;
        foreach (var connection in _connections.Keys)
            connection.Close("closed by this broker");
        await Task.WhenAll(_connections.Values);
    }

    private static async ValueTask<bool> DetectTlsAsync(PipeReader input, CancellationToken cancellationToken) =>
        await ForeignProtocol.RecogniseAsync(input, cancellationToken) == ForeignProtocol.Tls;

    private static bool IsConnectionFailure(Exception e) =>
        e
            is IOException
                or OperationCanceledException
                or AuthenticationException
                or ConnectionAbortedException
                or ConnectionResetException
                or ObjectDisposedException;

    private PipeReader CreateReader(SslStream secured) =>
        PipeReader.Create(
            secured,
            new StreamPipeReaderOptions(
                context.Blocks,
                bufferSize: SocketBlockPool.BlockBytes,
                minimumReadSize: 4096,
                leaveOpen: true
            )
        );

    /// <summary>Closes stale connections from earlier incarnations of the peer.</summary>
    private void CloseEarlierIncarnations(PeerIdentity peer)
    {
        foreach (var connection in _connections.Keys)
        {
            var other = connection.Handshake.Peer;
            if (other.NodeUuid == peer.NodeUuid && other.Incarnation != peer.Incarnation)
                connection.Close("the peer restarted");
        }
    }

    /// <summary>Runs the handshake. Returns null on a rejection, which is logged and reported to the peer.</summary>
    private async Task<HandshakeResult?> HandshakeAsync(
        ConnectionContext transport,
        PipeReader input,
        IPeerOutput output,
        bool isAdmitted,
        CancellationToken cancellationToken
    )
    {
        var handshake = context.NewHandshake(context.Options.SharedSecrets());
        var stream = new HandshakeStream(input, output);
        try
        {
            if (isAdmitted)
                return await handshake.AcceptAsync(stream, cancellationToken);
            var busy = new HandshakeRejectedException(
                HandshakeRejectionCode.Busy,
                "too many handshakes are in progress: retry later"
            );
            await handshake.RejectAsync(stream, busy, cancellationToken);
            throw busy;
        }
        catch (HandshakeRejectedException rejected)
        {
            Log.RefusedInbound(context.Logger, transport.RemoteEndPoint, rejected.Code, rejected.Message);
            return null;
        }
    }

    private async Task ServeAsync(
        ConnectionContext transport,
        HandshakeResult result,
        PeerInput input,
        IPeerOutput output,
        Liveness liveness
    )
    {
        liveness.RecordActivity();
        using var connection = new InboundConnection(
            context,
            result,
            transport,
            input,
            output,
            liveness,
            countersOf(result.Peer.Node)
        );
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _connections[connection] = done.Task;
        if (_isStopped)
            connection.Close("closed by this broker");
        Log.Accepted(context.Logger, result.Peer.Node, $"{transport.RemoteEndPoint}", result.Lane, result.Version);
        try
        {
            // The handshake may have started just before this node joined its cluster.
            if (result.IsBeforeCluster && context.ClusterId is not null)
                connection.Retire();
            CloseEarlierIncarnations(result.Peer);
            onPeerConnected(result.Peer);
            await connection.RunAsync();
        }
        finally
        {
            _connections.TryRemove(connection, out _);
            done.TrySetResult();
        }
    }
}

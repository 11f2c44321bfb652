using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using RaftLog.Net;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Opens a connection to a peer: TCP connect, TLS, then the peer handshake.</summary>
/// <param name="context">The state shared by all connections.</param>
/// <param name="lane">The kind of traffic to announce.</param>
/// <param name="secrets">Returns the shared secrets to prove, the newest first.</param>
internal sealed class PeerDialler(TransportContext context, PeerLane lane, Func<IReadOnlyList<byte[]>> secrets)
{
    /// <summary>True for the exceptions that mean an unreachable peer, as opposed to a rejection or a bug.</summary>
    internal static bool IsUnreachable(Exception failure) =>
        failure
            is IOException
                or SocketException
                or AuthenticationException
                or OperationCanceledException
                or ObjectDisposedException;

    /// <summary>Connects to a peer, or throws.</summary>
    /// <exception cref="HandshakeRejectedException">Either side rejected the handshake.</exception>
    /// <exception cref="IOException">The peer is unreachable, or the attempt timed out.</exception>
    internal async Task<DialledSocket> DialAsync(PeerAddress address, NodeId peer, CancellationToken stopping)
    {
        try
        {
            return await DialAsync(address, peer, context.Options.ClientTls, stopping);
        }
        catch (NoTlsException noTls) when (!context.Options.IsTlsRequired && !stopping.IsCancellationRequested)
        {
            return await DialWithoutTlsAsync(address, peer, noTls, stopping);
        }
    }

    private async Task<DialledSocket> DialWithoutTlsAsync(
        PeerAddress address,
        NodeId peer,
        NoTlsException noTls,
        CancellationToken stopping
    )
    {
        try
        {
            return await DialAsync(address, peer, tls: null, stopping) with { TlsFailure = noTls.Message };
        }
        catch (IOException e)
        {
            throw new IOException($"{noTls.Message}; without TLS: {e.Message}", noTls);
        }
    }

    private async Task<DialledSocket> DialAsync(
        PeerAddress address,
        NodeId peer,
        Func<PeerAddress, SslClientAuthenticationOptions>? tls,
        CancellationToken stopping
    )
    {
        var socket = await ConnectAsync(address, stopping);
        Stream? stream = null;
        try
        {
            SocketOutput.LimitUnsentBytes(socket);
            var liveness = new Liveness();
            using var deadline = new CancellationTokenSource(context.Options.HandshakeTimeout, context.Options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stopping);
            try
            {
                stream = new NetworkStream(socket, ownsSocket: false);
                IPeerOutput output = new SocketOutput(socket, liveness);
                if (tls is not null)
                {
                    var secured = new SslStream(stream);
                    stream = secured;
                    await SecureAsync(secured, tls(address), either.Token);
                    output = new StreamOutput(secured, liveness);
                }

                var input = PipeReader.Create(
                    stream,
                    new StreamPipeReaderOptions(
                        context.Blocks,
                        bufferSize: SocketBlockPool.BlockBytes,
                        minimumReadSize: 4096,
                        leaveOpen: true,
                        useZeroByteReads: true
                    )
                );
                var result = await HandshakeAsync(
                    new HandshakeStream(input, output),
                    peer,
                    isSecured: tls is not null,
                    either.Token
                );
                liveness.RecordActivity();
                return new DialledSocket(result, socket, stream, input, output, liveness);
            }
            catch (OperationCanceledException) when (deadline.IsCancellationRequested)
            {
                throw new IOException(
                    $"handshake timeout after {context.Options.HandshakeTimeout.TotalMilliseconds:F0} ms"
                );
            }
        }
        catch (Exception)
        {
            if (stream is not null)
                await stream.DisposeAsync();
            socket.Dispose();
            throw;
        }
    }

    private static async Task SecureAsync(
        SslStream stream,
        SslClientAuthenticationOptions options,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken);
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            // .NET 11 wraps the exception of a validation callback, and the wrapper's message has no reason.
            throw new NoTlsException(e is AuthenticationException ? e.GetBaseException() : e);
        }
    }

    private async Task<HandshakeResult> HandshakeAsync(
        HandshakeStream stream,
        NodeId peer,
        bool isSecured,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await context.NewHandshake(secrets()).DialAsync(stream, peer, lane, cancellationToken);
        }
        catch (IOException e) when (isSecured)
        {
            // With TLS 1.3, the peer validates the client certificate after this side's handshake has finished, and
            // rejects it by disconnecting.
            throw new NoTlsException(e);
        }
    }

    private async Task<Socket> ConnectAsync(PeerAddress address, CancellationToken stopping)
    {
        using var deadline = new CancellationTokenSource(context.Options.ConnectTimeout, context.Options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stopping);
        try
        {
            return await HostConnector.ConnectAsync(address.Host, address.Port, either.Token);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            throw new IOException($"connect timeout after {context.Options.ConnectTimeout.TotalMilliseconds:F0} ms");
        }
    }

    /// <summary>The peer was reachable, but TLS could not be established.</summary>
    private sealed class NoTlsException(Exception cause) : IOException(cause.Message, cause);
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Connections;

/// <summary>
/// Opens a TCP stream to a broker, with TLS if configured. Blocking steps run on dedicated threads; see
/// <see cref="SocketStream"/>.
/// </summary>
internal static class BrokerConnector
{
    private const int KeepAliveIntervalSecondsMax = 10;
    private const int KeepAliveProbes = 3;

    /// <param name="address">The broker.</param>
    /// <param name="options">The client options.</param>
    /// <param name="accepted">Called when the TCP connection is established.</param>
    /// <param name="ct">Cancels the attempt.</param>
    /// <exception cref="CallFailedException">The broker is unreachable, or its certificate is not trusted.</exception>
    internal static async Task<Stream> ConnectAsync(
        BrokerAddress address,
        RaftLogClientOptions options,
        Action accepted,
        CancellationToken ct
    )
    {
        if (options.OpenStream is { } open)
        {
            accepted();
            return open(address.Host, address.Port);
        }

        using var limit = new CancellationTokenSource(options.ConnectTimeout, options.TimeProvider);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        Socket? socket = null;
        try
        {
            socket = await OpenSocketAsync(address, linked.Token).ConfigureAwait(false);
            accepted();
            var stream = new SocketStream(socket);
            KeepAlive(stream.Socket, options.TcpKeepAlive);
            return options.Tls is { Enabled: true } tls
                ? await HandshakeTlsAsync(stream, address, tls, options, linked.Token).ConfigureAwait(false)
                : stream;
        }
        catch (Exception e)
        {
            if (socket is not null)
                _ = Task.Run(socket.Dispose, CancellationToken.None);
            if (e is CallFailedException)
                throw;
            ct.ThrowIfCancellationRequested();
            var detail = e switch
            {
                _ when limit.IsCancellationRequested =>
                    $"The broker {(socket is not null ? "accepted the connection but did not complete the TLS handshake" : "did not accept the connection")} within {options.ConnectTimeout.TotalSeconds} s.",
                IOException =>
                    $"The broker closed the connection during the TLS handshake: the listener may not use TLS. {options.Tls?.AdviceOnClose()}",

                // Recreate the message without the raw socket address, such as [::ffff:127.0.0.1].
                SocketException rejection =>
                    $"{new SocketException((int)rejection.SocketErrorCode).Message.TrimEnd('.')}.",
                _ => $"{e.Message.TrimEnd('.')}.",
            };
            throw new CallFailedException(
                new Problem(ErrorCode.NetworkException, address.ToString(), detail, e),
                mayHaveArrived: false
            );
        }
    }

    private static async Task<Socket> OpenSocketAsync(BrokerAddress broker, CancellationToken ct)
    {
        IPAddress[] addresses = IPAddress.TryParse(broker.Host, out var literal) ? [literal] : [];
        if (literal is null)
            await RunOnDedicatedThreadAsync(() => addresses = Dns.GetHostAddresses(broker.Host), ct)
                .ConfigureAwait(false);
        return await HostConnector
            .ConnectAsync(
                addresses,
                (socket, address, end) => RunOnDedicatedThreadAsync(() => socket.Connect(address, broker.Port), end),
                ct
            )
            .ConfigureAwait(false);
    }

    private static void KeepAlive(Socket socket, TimeSpan idle)
    {
        if (idle == Timeout.InfiniteTimeSpan)
            return;
        var seconds = (int)idle.TotalSeconds;
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(
                SocketOptionLevel.Tcp,
                SocketOptionName.TcpKeepAliveInterval,
                Math.Min(seconds, KeepAliveIntervalSecondsMax)
            );
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
        }
        catch (SocketException)
        {
            // Some systems lack these options. The connection works without them.
        }
    }

    private static async Task<SslStream> HandshakeTlsAsync(
        SocketStream plain,
        BrokerAddress address,
        TlsOptions tls,
        RaftLogClientOptions options,
        CancellationToken ct
    )
    {
        (string Detail, string Remedy)? rejection = null;
        var name = tls.ServerName ?? address.Host;
        try
        {
            tls = await TlsProviders.ResolveAsync(tls, address, ct).ConfigureAwait(false);
            var (trust, clientCertificate) = await ReadFilesAsync(tls, options, ct).ConfigureAwait(false);
            var secured = new SslStream(plain);
            await RunOnDedicatedThreadAsync(
                    () =>
                        secured.AuthenticateAsClient(
                            new SslClientAuthenticationOptions
                            {
                                TargetHost = name,
                                ClientCertificateContext = clientCertificate,
                                CertificateChainPolicy = trust.Policy(),
                                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                                    (rejection = trust.ProblemWith(name, certificate, chain, errors)) is null,
                            }
                        ),
                    ct
                )
                .ConfigureAwait(false);
            return secured;
        }
        catch (TlsFileException e)
        {
            throw NonRetriable(e.Message, "Certificates are loaded again for each connection.", e);
        }
        catch (AuthenticationException e)
        {
            var (detail, remedy) = rejection
                ?? (
                    $"The TLS handshake failed: {(e.InnerException ?? e).Message.TrimEnd('.')}.",
                    $"If this listener does not use TLS, use another listener{(options.Sasl is null ? ", or leave Tls out of the client's options" : "")}."
                );
            throw NonRetriable(detail, remedy, e);
        }

        CallFailedException NonRetriable(string detail, string remedy, Exception cause) =>
            new(
                new Problem(ErrorCode.NetworkException, address.ToString(), detail, cause, remedy),
                mayHaveArrived: false
            );
    }

    private static async Task RunOnDedicatedThreadAsync(Action action, CancellationToken ct)
    {
        var work = Task.Factory.StartNew(
            action,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await work.WaitAsync(ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The abandoned task faults when the socket closes. Observe its exception.
            _ = work.ContinueWith(
                static t => t.Exception,
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted,
                TaskScheduler.Default
            );
            throw;
        }
    }

    private static async Task<(TlsTrust Trust, SslStreamCertificateContext? Own)> ReadFilesAsync(
        TlsOptions tls,
        RaftLogClientOptions options,
        CancellationToken ct
    )
    {
        try
        {
            return (TlsFiles.ReadTrust(tls), TlsFiles.ReadClientCertificate(tls));
        }
        catch (TlsFileException)
        {
            // Retry once: during a rotation, the new certificate may be written before its key.
            await Task.Delay(options.RetryBackoff, options.TimeProvider, ct).ConfigureAwait(false);
            return (TlsFiles.ReadTrust(tls), TlsFiles.ReadClientCertificate(tls));
        }
    }
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using RaftLog.PeerProtocol;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Tests.Security.Tls;

/// <summary>
/// TLS handshakes over loopback, with brokers and with test peers that present arbitrary certificates and skip
/// validation.
/// </summary>
internal static class TlsHandshake
{
    /// <summary>Skips the current test if a broker cannot serve this TLS version on this operating system.</summary>
    internal static void SkipUnlessServed(SslProtocols version) =>
        Assert.SkipWhen(
            version == SslProtocols.Tls13 && OperatingSystem.IsMacOS(),
            ".NET has no TLS 1.3 server on macOS"
        );

    internal static SslClientAuthenticationOptions Dialling(this PeerTls broker) =>
        broker.ClientOptions(new PeerAddress("localhost", 1));

    /// <summary>Options for a TLS client that presents this certificate.</summary>
    internal static SslClientAuthenticationOptions ClientPresenting(
        (string Certificate, string Key) shown,
        params string[] chain
    ) =>
        new()
        {
            TargetHost = "localhost",
            ClientCertificateContext = Context(shown, chain),
#pragma warning disable CA5359 // These tests need a peer that skips certificate validation; the product has none.
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
        };

    /// <summary>Options for a TLS server that presents this certificate.</summary>
    internal static SslServerAuthenticationOptions ServerPresenting(
        (string Certificate, string Key) shown,
        params string[] chain
    ) => new() { ServerCertificateContext = Context(shown, chain) };

    /// <summary>
    /// Returns each side's exception, if any. One byte in each direction proves that both accepted the certificates: a
    /// client sees a rejection only when it reads.
    /// </summary>
    internal static async Task<(Exception? Dialling, Exception? Accepting)> ShakeHandsAsync(
        SslClientAuthenticationOptions dialler,
        SslServerAuthenticationOptions acceptor
    )
    {
        var cancel = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new TcpClient();
        var accepting = listener.AcceptTcpClientAsync(cancel);
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancel);
        using var far = await accepting;
        await using var client = new SslStream(near.GetStream());
        await using var server = new SslStream(far.GetStream());
        var dialled = OutcomeAsync(client, () => client.AuthenticateAsClientAsync(dialler, cancel), near);
        var accepted = OutcomeAsync(server, () => server.AuthenticateAsServerAsync(acceptor, cancel), far);
        return (await dialled, await accepted);
    }

    private static SslStreamCertificateContext Context((string Certificate, string Key) shown, string[] chain) =>
        SslStreamCertificateContext.Create(
            TestAuthority.Load(shown),
            [.. chain.Select(static pem => X509Certificate2.CreateFromPem(pem))],
            offline: true
        );

    private static async Task<Exception?> OutcomeAsync(SslStream stream, Func<Task> shakeHands, TcpClient socket)
    {
        try
        {
            await shakeHands();
            await stream.WriteAsync(new byte[1], TestContext.Current.CancellationToken);
            await stream.ReadExactlyAsync(new byte[1], TestContext.Current.CancellationToken);
            return null;
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            socket.Close();
            return e.InnerException as PeerCertificateException ?? e;
        }
    }
}

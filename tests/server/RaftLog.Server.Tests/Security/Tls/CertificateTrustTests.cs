using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using RaftLog.PeerProtocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Tls;
using RaftLog.TestKit.Brokers;
using static RaftLog.Server.Tests.Security.Tls.TlsHandshake;

namespace RaftLog.Server.Tests.Security.Tls;

/// <summary>Tests the broker's certificate validation.</summary>
public sealed class CertificateTrustTests : IDisposable
{
    private readonly TlsFolder _folder = new();
    private readonly RecordedLog _log = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>
    /// The issuer is missing, so by default .NET would download it from the certificate's AIA URL and block.
    /// </summary>
    [Fact]
    public async Task Nothing_is_fetched_from_an_address_in_a_certificate()
    {
        using var root = new TestAuthority("root");
        using var issuer = new TestAuthority("issuer", root);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var calls = CountCallsAsync(listener);
        var shown = issuer.Issue("other", issuerAddress: $"http://{listener.LocalEndpoint}/issuer.crt");
        var broker = Open(_folder.Write("broker", root));

        var (_, accepting) = await ShakeHandsAsync(ClientPresenting(shown), broker.ServerOptions());
        var (dialling, _) = await ShakeHandsAsync(broker.Dialling(), ServerPresenting(shown));
        var own = Record.Exception(() => Open(_folder.Write("other", shown, root.Pem)));

        listener.Stop();
        Assert.Equal(0, await calls);
        Assert.IsType<AuthenticationException>(accepting);
        Assert.IsType<PeerCertificateException>(dialling);
        Assert.IsType<BrokerStartException>(own);
    }

    [Fact]
    public async Task An_intermediate_authority_is_trusted_without_the_root_above_it()
    {
        using var root = new TestAuthority("root");
        using var ours = new TestAuthority("ours", root);
        using var theirs = new TestAuthority("theirs", root);
        var (one, other) = (
            Open(_folder.Write("one", ours)),
            Open(_folder.Write("other", ours.Issue("other"), ours.Pem, chain: [ours.Pem, root.Pem]))
        );

        Assert.Equal((null, null), await ShakeHandsAsync(one.Dialling(), other.ServerOptions()));
        Assert.Equal((null, null), await ShakeHandsAsync(other.Dialling(), one.ServerOptions()));
        Assert.Empty(_log.Lines);

        Assert.IsType<AuthenticationException>(
            (
                await ShakeHandsAsync(ClientPresenting(theirs.Issue("a"), theirs.Pem, root.Pem), one.ServerOptions())
            ).Accepting
        );
        Assert.IsType<AuthenticationException>(
            (await ShakeHandsAsync(ClientPresenting(root.Issue("b"), root.Pem), one.ServerOptions())).Accepting
        );
        Assert.IsType<PeerCertificateException>(
            (await ShakeHandsAsync(one.Dialling(), ServerPresenting(theirs.Issue("c"), theirs.Pem, root.Pem))).Dialling
        );
    }

    /// <summary>Names and serial numbers can be copied; keys cannot.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lookalike_CA_is_not_trusted(bool isIntermediate)
    {
        using var root = new TestAuthority("root");
        using var ours = new TestAuthority("ours", isIntermediate ? root : null);
        using var forgedRoot = new TestAuthority("root");
        using var forged = new TestAuthority("ours", isIntermediate ? forgedRoot : null);
        var broker = Open(_folder.Write("broker", ours));

        foreach (
            var chain in (string[][])
                [
                    [],
                    [forged.Pem],
                    [ours.Pem],
                    [forged.Pem, forgedRoot.Pem],
                    [ours.Pem, forged.Pem, root.Pem, forgedRoot.Pem],
                ]
        )
        {
            Assert.IsType<AuthenticationException>(
                (
                    await ShakeHandsAsync(ClientPresenting(forged.Issue("intruder"), chain), broker.ServerOptions())
                ).Accepting
            );
            Assert.IsType<PeerCertificateException>(
                (await ShakeHandsAsync(broker.Dialling(), ServerPresenting(forged.Issue("intruder"), chain))).Dialling
            );
        }
    }

    /// <summary>
    /// A leaked certificate and key allow impersonating that broker, but not issuing other certificates.
    /// </summary>
    [Fact]
    public async Task A_broker_certificate_cannot_issue_certificates()
    {
        using var ours = new TestAuthority("ours");
        var stolen = ours.Issue("broker");
        var broker = Open(_folder.Write("broker", stolen, ours.Pem));
        var made = TestAuthority.IssueWith(stolen, "intruder");

        Assert.IsType<AuthenticationException>(
            (
                await ShakeHandsAsync(ClientPresenting(made, stolen.Certificate, ours.Pem), broker.ServerOptions())
            ).Accepting
        );
    }

    /// <summary>One certificate for all brokers, without a CA.</summary>
    [Fact]
    public async Task A_self_signed_certificate_is_trusted_when_configured()
    {
        using var shared = new TestAuthority("shared");
        var files = _folder.Write("all", shared.Self, shared.Pem);
        var (one, other) = (Open(files), Open(files));

        Assert.Equal((null, null), await ShakeHandsAsync(one.Dialling(), other.ServerOptions()));
    }

    [Fact]
    public void A_broker_does_not_start_with_a_certificate_that_peers_would_reject()
    {
        const string ServerOnly = "1.3.6.1.5.5.7.3.1";
        using var ours = new TestAuthority("ours");
        using var theirs = new TestAuthority("theirs");
        using var late = new TestAuthority("late", daysLeft: -2);

        AssertRefused(ours.Issue("a", until: -1), ours, @"it expired on \d{4}-\d\d-\d\d \d\d:\d\d UTC; renew it$");
        AssertRefused(
            ours.Issue("a", from: 1),
            ours,
            @"it is not valid before .* UTC, and this machine's clock reads .* UTC; correct the clock or wait$"
        );
        AssertRefused(late.Issue("a"), late, @"the certificate of its CA CN=late expired on .*; renew it$");
        AssertRefused(
            theirs.Issue("a"),
            ours,
            @"it chains to CN=theirs, which is not a trusted CA in .*a\.ca\. If that is an intermediate .*$"
        );
        AssertRefused(
            ours.Issue("a", usages: [ServerOnly]),
            ours,
            @"its extended key usage does not allow both server and client authentication.*$"
        );

        void AssertRefused((string, string) own, TestAuthority trusted, string why)
        {
            var files = _folder.Write("a", own, trusted.Pem);
            var rejection = Assert.Throws<BrokerStartException>(() => Open(files));
            Assert.StartsWith(
                $"cluster.listener.tls.certificate: {files.Certificate} cannot be used: ",
                rejection.Message,
                StringComparison.Ordinal
            );
            Assert.Matches(why, rejection.Message);
        }
    }

    /// <summary>Counts and closes incoming connections until the listener stops.</summary>
    private static async Task<int> CountCallsAsync(TcpListener listener)
    {
        for (var calls = 0; ; calls++)
        {
            try
            {
                using var caller = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return calls;
            }
        }
    }

    // Open returns non-null, because the files are configured.
    private PeerTls Open(PeerTlsOptions files) =>
        PeerTls.Open(files, static (_, _) => { }, TimeProvider.System, _log.CreateLogger("tls"))!;
}

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests;

/// <summary>Peer transports over mutual TLS.</summary>
public sealed class TlsTests : IDisposable
{
    private readonly X509Certificate2 _authority;
    private readonly X509Certificate2 _broker;
    private readonly X509Certificate2 _untrusted = TestAuthority.Load(TestAuthority.SelfSigned("untrusted", -1, 1));

    public TlsTests()
    {
        using var authority = new TestAuthority("test authority");
        _authority = X509Certificate2.CreateFromPem(authority.Pem);
        _broker = TestAuthority.Load(authority.Issue("broker"));
    }

    [Fact]
    public async Task Brokers_with_certificates_of_one_authority_exchange_everything()
    {
        await using var a = await TestPeer.StartAsync(1, configure: options => With(options, _broker));
        await using var b = await TestPeer.StartAsync(2, configure: options => With(options, _broker));
        await TestPeer.ConnectAsync(a, b);
        var log = new FakeLog(a.Options.Payloads, 50_000);
        var group = new RaftGroupId(Guid.NewGuid(), 1);

        a.Transport.Send(group, FakeLog.Append(a, b, 0, 100), log);
        await b.Pulse.UntilAsync(() => b.Received.LastOrDefault()?.Message.LastIndex.Value == 100, "the last entry");
        var response = await a.Transport.CallAsync(b.Node, 1, new byte[1 << 20], TestContext.Current.CancellationToken);

        Assert.Equal(1 << 20, response.Length);
        Assert.Equal(100, b.Received.Sum(static received => received.Entries.Length));
    }

    [Fact]
    public async Task An_untrusted_certificate_is_rejected()
    {
        await using var a = await TestPeer.StartAsync(1, configure: options => With(options, _untrusted));
        await using var b = await TestPeer.StartAsync(2, configure: options => With(options, _broker));
        a.Introduce(b);

        await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(b.Node, 1, default, TestContext.Current.CancellationToken)
        );

        Assert.False(a.Status.IsConnected);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_status_distinguishes_a_rejected_certificate_from_other_failures(bool isTlsRequired)
    {
        await using var a = await TestPeer.StartAsync(1, configure: options =>
            Throwing(options, new PeerCertificateException("it has expired"))
        );
        await using var b = await TestPeer.StartAsync(2, configure: options => With(options, _broker));
        await using var c = await TestPeer.StartAsync(3, configure: options =>
            Throwing(options, new IOException("no certificate is to blame"))
        );
        a.Introduce(b);
        c.Introduce(b);

        await FailsAsync(a, "its certificate is refused: it has expired", isCertificateRefused: true);
        await FailsAsync(c, "no certificate is to blame", isCertificateRefused: false);

        PeerTransportOptions Throwing(PeerTransportOptions options, Exception failure) =>
            With(options, _broker) with
            {
                IsTlsRequired = isTlsRequired,
                ClientTls = address => new SslClientAuthenticationOptions
                {
                    TargetHost = address.Host,
                    RemoteCertificateValidationCallback = (_, _, _, _) => throw failure,
                },
            };

        static Task FailsAsync(TestPeer peer, string words, bool isCertificateRefused) =>
            peer.Pulse.UntilAsync(
                () =>
                    peer.Status is { LastFailure: { } failure } status
                    && failure.StartsWith(words, StringComparison.Ordinal)
                    && status.IsCertificateRejected == isCertificateRefused,
                words
            );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task While_tls_is_switched_on_brokers_with_and_without_it_talk_in_both_directions(bool otherHasBegun)
    {
        await using var a = await TestPeer.StartAsync(1, configure: options =>
            With(options, _broker) with
            {
                IsTlsRequired = false,
            }
        );
        await using var b = await TestPeer.StartAsync(2, configure: options =>
            otherHasBegun ? With(options, _broker) with { IsTlsRequired = false } : options
        );
        await TestPeer.ConnectAsync(a, b);

        var (there, back) = (
            await a.Transport.CallAsync(b.Node, 1, new byte[100], TestContext.Current.CancellationToken),
            await b.Transport.CallAsync(a.Node, 1, new byte[200], TestContext.Current.CancellationToken)
        );

        Assert.Equal((100, 200), (there.Length, back.Length));
        if (otherHasBegun)
            Assert.DoesNotContain(a.Logs.Of(LogLevel.Warning), static line =>
                line.Contains("without TLS", StringComparison.Ordinal)
            );
        else
            await a.LoggedAsync(LogLevel.Warning, "is connected without TLS");
    }

    /// <summary>
    /// With TLS 1.3, the dialler completes its handshake before the rejection, and sees only a closed connection.
    /// </summary>
    [Fact]
    public async Task While_tls_is_being_enabled_a_rejected_certificate_is_reported_but_blocks_no_peer()
    {
        await using var a = await TestPeer.StartAsync(1, configure: options =>
            With(options, _untrusted) with
            {
                IsTlsRequired = false,
            }
        );
        await using var b = await TestPeer.StartAsync(2, configure: options =>
            With(options, _broker) with
            {
                IsTlsRequired = false,
            }
        );

        await TestPeer.ConnectAsync(a, b);

        await a.LoggedAsync(LogLevel.Warning, "is connected without TLS");
    }

    [Fact]
    public async Task Plaintext_peers_are_rejected_once_tls_is_required()
    {
        await using var a = await TestPeer.StartAsync(1, configure: options => With(options, _broker));
        await using var b = await TestPeer.StartAsync(2, configure: options =>
            With(options, _broker) with
            {
                IsTlsRequired = false,
            }
        );
        await using var late = await TestPeer.StartAsync(3);
        await TestPeer.ConnectAsync(a, b);
        late.Introduce(a);

        await Assert.ThrowsAsync<PeerCallException>(() =>
            late.Transport.CallAsync(a.Node, 1, default, TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task Plain_text_to_a_tls_port_is_explained()
    {
        await using var a = await TestPeer.StartAsync(1, configure: options => With(options, _broker));
        await using var b = await TestPeer.StartAsync(2);
        a.Introduce(b);

        await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(b.Node, 1, default, TestContext.Current.CancellationToken)
        );

        await b.LoggedAsync(LogLevel.Warning, "the remote end uses TLS");
    }

    public void Dispose()
    {
        _authority.Dispose();
        _broker.Dispose();
        _untrusted.Dispose();
    }

    private PeerTransportOptions With(PeerTransportOptions options, X509Certificate2 certificate) =>
        options with
        {
            ServerTls = () =>
                new SslServerAuthenticationOptions
                {
                    ServerCertificate = certificate,
                    ClientCertificateRequired = true,
                    RemoteCertificateValidationCallback = (_, presented, _, _) => IsOurs(presented),
                },
            ClientTls = address => new SslClientAuthenticationOptions
            {
                TargetHost = address.Host,
                ClientCertificates = [certificate],
                RemoteCertificateValidationCallback = (_, presented, _, _) => IsOurs(presented),
            },
        };

    private bool IsOurs(X509Certificate? presented)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(_authority);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        return presented is X509Certificate2 certificate && chain.Build(certificate);
    }
}

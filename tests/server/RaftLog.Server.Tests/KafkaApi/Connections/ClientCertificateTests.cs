using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.Configuration;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>Listeners that ask clients for a certificate.</summary>
public sealed class ClientCertificateTests : IDisposable
{
    private readonly TlsFolder _folder = new();
    private readonly TestAuthority _authority = new("ours");
    private readonly RecordedLog _log = new();

    public void Dispose()
    {
        _folder.Dispose();
        _authority.Dispose();
        _log.Dispose();
    }

    [Theory]
    [InlineData(null, "User:CN=Billing")]
    [InlineData("RULE:CN=(.*)/$1/L", "User:billing")]
    public async Task The_certificate_determines_the_principal(string? rules, string principal)
    {
        var authorizer = new RecordingAuthorizer();
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Alter = options => options.Listeners = [Listener(TlsClientAuth.Require, rules)],
                Authorizer = authorizer,
            }
        );

        using var client = await RawClient.ConnectAsync(
            broker.EndPoint,
            TlsHandshake.ClientPresenting(_authority.Issue("Billing"))
        );
        await client.CreateTopicAsync("t");

        Assert.Equal([principal], authorizer.Principals.Distinct());
    }

    [Theory]
    [InlineData(TlsPrincipalSource.Uri, null, "User:spiffe://acme/billing")]
    [InlineData(TlsPrincipalSource.Uri, @"RULE:spiffe:\/\/acme\/(.+)/$1/", "User:billing")]
    [InlineData(TlsPrincipalSource.Dns, null, "User:billing.acme")]
    [InlineData(TlsPrincipalSource.Email, null, "User:billing@acme.test")]
    public async Task An_alternative_name_can_be_the_principal_and_is_then_required(
        TlsPrincipalSource source,
        string? rules,
        string principal
    )
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("billing.acme");
        names.AddDnsName("second.acme");
        names.AddUri(new Uri("spiffe://acme/billing"));
        names.AddEmailAddress("billing@acme.test");
        var listener = Listener(TlsClientAuth.Require, rules);
        listener.Tls.PrincipalFrom = source;
        await using (var broker = await StartAsync(listener))
        {
            using var client = await RawClient.ConnectAsync(
                broker.KafkaEndpoint,
                TlsHandshake.ClientPresenting(_authority.Issue("a", extension: names.Build()))
            );
            await AskAsync(client);
            await AssertRefusedAsync(broker, TlsHandshake.ClientPresenting(_authority.Issue("b")), SslProtocols.None);
            AssertLogged(
                "The client certificate lacks the field that names its principal; listeners.0.tls.principalFrom chooses that field."
            );
        }

        AssertLogged($"{principal} at ");
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_missing_or_untrusted_certificate_is_rejected_and_the_reason_is_logged(SslProtocols version)
    {
        TlsHandshake.SkipUnlessServed(version);
        using var theirs = new TestAuthority("theirs");
        await using var broker = await StartAsync(Listener(TlsClientAuth.Require, "RULE:CN=b.*/b/"));

        // The broker logs before it sends the alert, because a closed connection can end the handshake after that.
        await AssertRefusedAsync(broker, Nobody(), version);
        AssertLogged(
            "on listener external: its TLS handshake failed. The client sent no certificate, and listeners.0.tls.clientAuth is require."
        );
        AssertLogged("(its certificate is missing or not accepted): SaslAuthenticationFailed");
        await AssertRefusedAsync(broker, TlsHandshake.ClientPresenting(theirs.Issue("billing")), version);
        AssertLogged(
            "on listener external: its TLS handshake failed. The client certificate was rejected: CN=billing is not trusted: it chains to CN=theirs, which is not a trusted CA in "
        );
        await AssertRefusedAsync(broker, TlsHandshake.ClientPresenting(_authority.Issue("audit")), version);
        AssertLogged(
            "on listener external: its TLS handshake failed. No rule in listeners.0.tls.principalRules matches CN=audit."
        );
    }

    [Fact]
    public async Task Rejected_certificates_cannot_flood_the_log()
    {
        TlsHandshake.SkipUnlessServed(SslProtocols.Tls13);
        await using (var broker = await StartAsync(Listener(TlsClientAuth.Require)))
        {
            for (var i = 0; i < 10; i++)
            {
                using var theirs = new TestAuthority($"{i}, DC={new string('x', 5000)}");
                await AssertRefusedAsync(broker, TlsHandshake.ClientPresenting(theirs.Self), SslProtocols.Tls13);
            }

            // A stopping broker suppresses nothing.
            Assert.Single(Rejections());
        }

        Assert.All(Rejections(), static line => Assert.InRange(line.Length, 1, 1000));

        List<string> Rejections() =>
            [
                .. _log.Lines.Where(static line =>
                    line.Contains("The client certificate was rejected", StringComparison.Ordinal)
                ),
            ];
    }

    [Fact]
    public async Task A_listener_with_optional_certificates_accepts_clients_without_one()
    {
        using var theirs = new TestAuthority("theirs");
        await using var broker = await StartAsync(Listener(TlsClientAuth.Request));

        using var nobody = await RawClient.ConnectAsync(broker.KafkaEndpoint, Nobody());
        using var billing = await RawClient.ConnectAsync(
            broker.KafkaEndpoint,
            TlsHandshake.ClientPresenting(_authority.Issue("billing"))
        );
        await AskAsync(nobody);
        await AskAsync(billing);

        await AssertRefusedAsync(broker, TlsHandshake.ClientPresenting(theirs.Issue("billing")), SslProtocols.None);
    }

    [Fact]
    public async Task The_handshake_advertises_the_names_of_the_CAs()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows can only advertise a system store");
        await using var broker = await StartAsync(Listener(TlsClientAuth.Request));
        var (options, advertised) = (Nobody(), new HashSet<string>());
        options.LocalCertificateSelectionCallback = (_, _, _, _, issuers) =>
        {
            advertised.UnionWith(issuers);
            return null;
        };

        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint, options);

        Assert.Equal(["CN=ours"], advertised);
    }

    [Fact]
    public async Task A_listener_can_require_TLS_1_3()
    {
        TlsHandshake.SkipUnlessServed(SslProtocols.Tls13);
        var listener = Listener(TlsClientAuth.Request);
        listener.Tls.MinVersion = TlsVersion.Tls13;
        await using var broker = await StartAsync(listener);

        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint, Nobody());

        await AskAsync(client);
        await AssertRefusedAsync(broker, Nobody(), SslProtocols.Tls12);
    }

    [Fact]
    public void Conflicting_settings_are_reported_with_their_location()
    {
        var own = Listener(TlsClientAuth.None).Tls;

        AssertRefused(
            "clientAuth: require",
            "6:7: listeners.0.tls.ca: is required because listeners.0.tls.clientAuth is set"
        );
        AssertRefused(
            $"ca: {own.Ca}",
            "6:7: listeners.0.tls.ca: has no effect while listeners.0.tls.clientAuth is none; set that to request or require, or remove this key"
        );
        AssertRefused(
            "clientAuth: always",
            "6:7: listeners.0.tls.clientAuth: 'always' is not one of none, request, require"
        );
        AssertRefused(
            $"clientAuth: require\n      ca: {own.Key}",
            $"7:7: listeners.0.tls.ca: {own.Key} cannot be used: it holds no certificate in PEM form"
        );
        AssertRefused(
            $"clientAuth: require\n      ca: {own.Ca}\n      principalRules: 'RULE:a/b'",
            "8:7: listeners.0.tls.principalRules: 'RULE:a/b' is missing a slash; expected RULE:pattern/replacement/"
        );

        void AssertRefused(string keys, string why) =>
            Assert.StartsWith(
                $"broker.yaml:{why}",
                Assert.Single(
                    Load.Yaml(
                            $"listeners:\n  - security: tls\n    tls:\n      certificate: {own.Certificate}\n      key: {own.Key}\n      {keys}\n"
                        )
                        .Lines()
                ),
                StringComparison.Ordinal
            );
    }

    private static SslClientAuthenticationOptions Nobody()
    {
        using var any = new TestAuthority("any");
        var options = TlsHandshake.ClientPresenting(any.Issue("any"));
        options.ClientCertificateContext = null;
        return options;
    }

    private static async Task AskAsync(RawClient client) =>
        Assert.NotNull(
            await client.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = null }, 9)
        );

    /// <summary>With TLS 1.3, a client sees the rejection only when it reads.</summary>
    private static async Task AssertRefusedAsync(
        EmbeddedBroker broker,
        SslClientAuthenticationOptions options,
        SslProtocols version
    )
    {
        options.EnabledSslProtocols = version;
        var rejection = await Record.ExceptionAsync(async () =>
        {
            using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint, options);
            await AskAsync(client);
        });
        Assert.NotNull(rejection);
    }

    private void AssertLogged(string text) => Assert.True(_log.HasMessage(text), string.Join('\n', _log.Lines));

    private ListenerOptions Listener(TlsClientAuth clientAuth, string? rules = null)
    {
        var tls = _folder.WriteForClients("broker", _authority);
        (tls.ClientAuth, tls.Ca, tls.PrincipalRules) = (clientAuth, Path.ChangeExtension(tls.Certificate, "ca"), rules);
        return new ListenerOptions
        {
            Port = 0,
            Security = ListenerSecurity.Tls,
            Tls = tls,
        };
    }

    private Task<EmbeddedBroker> StartAsync(ListenerOptions listener) =>
        EmbeddedBroker.StartAsync(
            new() { LoggerFactory = _log, Alter = options => options.Listeners = [listener] },
            TestContext.Current.CancellationToken
        );
}

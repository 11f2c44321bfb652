using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Tls;
using RaftLog.Server.Tests.Configuration;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>Listeners with <c>security: tls</c>, over real sockets.</summary>
public sealed class TlsListenerTests : IDisposable
{
    private const string Password = "geheim ö";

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
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task Requests_get_responses_over_both_versions_of_tls(SslProtocols version)
    {
        TlsHandshake.SkipUnlessServed(version);
        await using var broker = await StartAsync(_folder.WriteForClients("broker", _authority));

        using var client = await ConnectAsync(broker.KafkaEndpoint, "broker", version);
        await AskAsync(client);

        Assert.Equal(version, client.Tls.SslProtocol);
        Assert.True(client.Tls.NegotiatedApplicationProtocol.Protocol.IsEmpty); // Kafka clients use no ALPN
    }

    [Fact]
    public async Task Old_tls_versions_are_rejected_and_logged()
    {
        await using var broker = await StartAsync(_folder.WriteForClients("broker", _authority));
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);

        // TLS 1.0, with one cipher suite and nothing else.
        byte[] hello = [3, 1, .. new byte[32], 0, 0, 2, 0, 0x2f, 1, 0];
        await client.SendRawAsync(
            (byte[])[0x16, 3, 1, 0, (byte)(hello.Length + 4), 1, 0, 0, (byte)hello.Length, .. hello]
        );
        await client.AssertSaysNoMoreThanAsync(7); // an alert

        AssertLogged("on listener external: its TLS handshake failed. ");
    }

    [Theory]
    [InlineData(
        "GET /metrics HTTP/1.1\r\n",
        "it sent HTTP; this port serves the Kafka protocol, and metrics and health are at the admin endpoint (admin.port)"
    )]
    [InlineData(
        "\0\0\0\u0010\0\u0012\0\0\0\0\0\u0001\0\u0006client",
        "it sent data that is not TLS; this listener requires TLS, so set the client's security.protocol to SSL"
    )]
    public async Task A_client_without_tls_is_detected_and_disconnected(string start, string said)
    {
        await using var broker = await StartAsync(_folder.WriteForClients("broker", _authority));
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);

        await client.SendRawAsync(Encoding.Latin1.GetBytes(start));
        await client.AssertClosedAsync();

        AssertLogged($"on listener external: {said}");
    }

    [Fact]
    public async Task A_renewed_certificate_is_shown_to_the_next_client_and_connections_stay()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var files = _folder.WriteForClients("before", _authority);
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Tls = files,
                Clock = time,
                // In memory, no fsync waits for the frozen clock or seems slow after a jump.
                Alter = static options => options.Node.DataDir = NodeOptions.InMemoryDataDir,
                LoggerFactory = _log,
            },
            TestContext.Current.CancellationToken
        );
        using var early = await ConnectAsync(broker.KafkaEndpoint, "before");
        await AskAsync(early);

        File.WriteAllText(files.Key!, "half a renewal");
        for (var i = 0; i < 3; i++)
            time.Advance(TimeSpan.FromSeconds(5));
        using var meanwhile = await ConnectAsync(broker.KafkaEndpoint, "before");
        var complaint = Assert.Single(_log.Lines, static line =>
            line.Contains("Failed to reload", StringComparison.Ordinal)
        );
        var after = _folder.WriteForClients("after", _authority);
        File.Copy(after.Certificate!, files.Certificate!, overwrite: true);
        File.Copy(after.Key!, files.Key!, overwrite: true);
        time.Advance(TimeSpan.FromSeconds(5));
        using var late = await ConnectAsync(broker.KafkaEndpoint, "after");

        foreach (var client in (RawClient[])[early, meanwhile, late])
            await AskAsync(client);
        Assert.StartsWith(
            $"RaftLog.Server: Failed to reload the TLS certificates for clients; the previous certificates remain in use. listeners.0.tls.key: {files.Key} cannot be used: ",
            complaint,
            StringComparison.Ordinal
        );
        AssertLogged("for clients: new connections use CN=after");
    }

    [Fact]
    public void The_expiry_of_each_loaded_certificate_is_reported_for_its_listener()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var files = _folder.WriteForClients("before", _authority);
        var expiries = new List<string>();
        using var tls = ListenerTls.Open(
            Listener(files),
            3,
            (section, _) => expiries.Add(section),
            time,
            _log.CreateLogger("tls")
        );

        File.WriteAllText(files.Key!, "half a renewal");
        time.Advance(TimeSpan.FromSeconds(15));
        Assert.Contains("listeners.3.tls.key", Assert.Single(_log.Lines), StringComparison.Ordinal);
        var after = _folder.WriteForClients("after", _authority);
        File.Copy(after.Certificate!, files.Certificate!, overwrite: true);
        File.Copy(after.Key!, files.Key!, overwrite: true);
        time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(["listeners.3.tls", "listeners.3.tls"], expiries);
    }

    /// <summary>The file formats produced by editors, Windows and other tools.</summary>
    [Theory]
    [InlineData("one file")]
    [InlineData("Windows")]
    [InlineData("UTF-16")]
    [InlineData("encrypted key")]
    [InlineData("PKCS#12")]
    public async Task A_certificate_may_be_in_any_usual_form(string form)
    {
        var files = _folder.WriteForClients("broker", _authority);
        var (certificate, key) = (File.ReadAllText(files.Certificate!), File.ReadAllText(files.Key!));
        var password = Path.Combine(_folder.Path, "password");
        File.WriteAllText(password, Password + "\r\n", Encoding.UTF8);
        using var own = X509Certificate2.CreateFromPem(certificate, key);
        switch (form)
        {
            case "one file":
                File.WriteAllText(files.Certificate!, $"{key}\n{certificate}");
                files.Key = null;
                break;
            case "Windows":
                File.WriteAllText(files.Certificate!, certificate.ReplaceLineEndings("\r\n"), Encoding.UTF8);
                File.WriteAllText(files.Key!, key.ReplaceLineEndings("\r\n"), Encoding.UTF8);
                break;
            case "UTF-16":
                File.WriteAllText(files.Certificate!, certificate, Encoding.Unicode);
                File.WriteAllText(files.Key!, key, Encoding.Unicode);
                break;
            case "encrypted key":
                var way = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 10_000);
                // The certificate was created with a private key.
                File.WriteAllText(
                    files.Key!,
                    own.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(Password, way)
                );
                files.PasswordFile = password;
                break;
            default:
                File.WriteAllBytes(files.Certificate!, own.Export(X509ContentType.Pkcs12, Password));
                (files.Key, files.PasswordFile) = (null, password);
                break;
        }

        await using var broker = await StartAsync(files);

        using var client = await ConnectAsync(broker.KafkaEndpoint, "broker");
        await AskAsync(client);
    }

    /// <summary>After a power cut, this could affect every broker, and a broker does more than serve clients.</summary>
    [Theory]
    [InlineData(-20, -1, "The certificate CN=broker of listeners.0.tls has expired")]
    [InlineData(1, 1000, "The certificate CN=broker of listeners.0.tls is not valid before ")]
    public async Task An_expired_or_not_yet_valid_certificate_does_not_prevent_startup(int from, int until, string said)
    {
        var files = _folder.Write("broker", _authority.Issue("broker", from, until), "");
        await using var broker = await StartAsync(
            new ListenerTlsOptions { Certificate = files.Certificate, Key = files.Key }
        );

        using var client = await ConnectAsync(broker.KafkaEndpoint, "broker");
        await AskAsync(client);

        AssertLogged(said);
    }

    [Fact]
    public void A_renewal_outside_its_validity_period_keeps_the_previous_certificate()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var files = _folder.WriteForClients("broker", _authority);
        using var tls = ListenerTls.Open(Listener(files), 0, static (_, _) => { }, time, _log.CreateLogger("tls"));

        _folder.Write("broker", _authority.Issue("old", until: -1), "");
        time.Advance(TimeSpan.FromSeconds(5));

        Assert.Contains(
            "the previous certificates remain in use. listeners.0.tls.certificate: ",
            Assert.Single(_log.Lines),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unusable_file_is_reported_with_its_location_and_the_fix()
    {
        var files = _folder.WriteForClients("broker", _authority);
        using var own = X509Certificate2.CreateFromPem(
            File.ReadAllText(files.Certificate!),
            File.ReadAllText(files.Key!)
        );
        var (store, java, wrong) = (In("store.p12"), In("store.jks"), In("wrong"));
        File.WriteAllBytes(store, own.Export(X509ContentType.Pkcs12, Password));
        File.WriteAllBytes(java, [0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]);
        File.WriteAllText(wrong, "wrong");
        var other = _folder.WriteForClients("other", _authority);
        var client = _folder.Write("client", _authority.Issue("client", usages: ["1.3.6.1.5.5.7.3.2"]), "");

        File.WriteAllText(In("reversed"), _authority.Pem + "\n" + File.ReadAllText(files.Certificate!));
        File.WriteAllText(
            In("ed25519"),
            _authority.IssueForKey(new PublicKey(new Oid("1.3.101.112"), null, new AsnEncodedData(new byte[32])))
        );

        AssertRefused(
            $"certificate: {In("reversed")}\n      key: {files.Key}",
            $"5:7: listeners.0.tls.key: {files.Key} cannot be used: it belongs to CN="
        );
        AssertRefused(
            $"certificate: {In("ed25519")}\n      key: {files.Key}",
            $"5:7: listeners.0.tls.key: {files.Key} cannot be used: the certificate has an Ed25519 key"
        );
        AssertRefused(
            "certificate: no-such-file",
            "4:7: listeners.0.tls.certificate: no-such-file cannot be used: Could not find file"
        );
        AssertRefused(
            $"certificate: {files.Certificate}",
            $"4:7: listeners.0.tls.certificate: {files.Certificate} cannot be used: it holds no private key in PEM form"
        );
        AssertRefused(
            $"certificate: {files.Certificate}\n      key: {other.Key}",
            $"5:7: listeners.0.tls.key: {other.Key} cannot be used: it is not the key of the certificate in {files.Certificate}"
        );
        AssertRefused(
            $"certificate: {client.Certificate}\n      key: {client.Key}",
            $"4:7: listeners.0.tls.certificate: {client.Certificate} cannot be used: its extended key usage does not allow server authentication"
        );
        AssertRefused(
            $"certificate: {java}",
            $"4:7: listeners.0.tls.certificate: {java} cannot be used: it is a Java keystore (JKS); keytool -importkeystore "
        );
        AssertRefused(
            $"certificate: {store}",
            $"4:7: listeners.0.tls.certificate: {store} cannot be used: it needs a password; set passwordFile to a file that contains it"
        );
        AssertRefused(
            $"certificate: {store}\n      passwordFile: {wrong}",
            $"4:7: listeners.0.tls.certificate: {store} cannot be used: its password is not the one in passwordFile"
        );
        AssertRefused(
            $"certificate: {store}\n      passwordFile: {wrong}\n      key: {files.Key}",
            $"6:7: listeners.0.tls.key: {files.Key} cannot be used: {store} is a PKCS#12 file and already contains the key; remove this setting"
        );

        string In(string name) => Path.Combine(_folder.Path, name);

        static void AssertRefused(string keys, string why) =>
            Assert.StartsWith(
                $"broker.yaml:{why}",
                Assert.Single(Load.Yaml($"listeners:\n  - security: tls\n    tls:\n      {keys}\n").Lines()),
                StringComparison.Ordinal
            );
    }

    private static ListenerOptions Listener(ListenerTlsOptions files) =>
        new()
        {
            Port = 0,
            Security = ListenerSecurity.Tls,
            Tls = files,
        };

    private static Task<RawClient> ConnectAsync(
        IPEndPoint endPoint,
        string expected,
        SslProtocols version = SslProtocols.None
    ) =>
        RawClient.ConnectAsync(
            endPoint,
            new SslClientAuthenticationOptions
            {
                TargetHost = expected,
                EnabledSslProtocols = version,
                ApplicationProtocols = [SslApplicationProtocol.Http2],
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                    certificate?.Subject == $"CN={expected}",
            }
        );

    private static async Task AskAsync(RawClient client) =>
        Assert.NotNull(
            await client.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [] }, 9)
        );

    private void AssertLogged(string text) => Assert.True(_log.HasMessage(text), string.Join('\n', _log.Lines));

    private Task<EmbeddedBroker> StartAsync(ListenerTlsOptions files) =>
        EmbeddedBroker.StartAsync(new() { LoggerFactory = _log, Tls = files }, TestContext.Current.CancellationToken);
}

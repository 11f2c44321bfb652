using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Tls;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>CA-issued certificates that are revoked while their clients are connected.</summary>
public sealed class RevokedCertificateTests : IDisposable
{
    private readonly TlsFolder _folder = new();
    private readonly TestAuthority _ours = new("ours");
    private readonly TestAuthority _partner = new("partner");
    private readonly RecordedLog _log = new();
    private readonly ListenerTlsOptions _files;
    private readonly string _ca;
    private readonly string _revokedFile;

    public RevokedCertificateTests()
    {
        (_ca, _revokedFile) = (Path.Combine(_folder.Path, "clients.ca"), Path.Combine(_folder.Path, "revoked.pem"));
        File.WriteAllText(_ca, $"{_ours.Pem}\n{_partner.Pem}");
        File.WriteAllText(_revokedFile, "");
        _files = _folder.WriteForClients("broker", _ours);
        (_files.ClientAuth, _files.Ca, _files.Revoked) = (TlsClientAuth.Require, _ca, _revokedFile);
    }

    public void Dispose()
    {
        _folder.Dispose();
        _ours.Dispose();
        _partner.Dispose();
        _log.Dispose();
    }

    /// <summary>
    /// Both certificates have the same serial number. The one that stays valid is from an intermediate CA.
    /// </summary>
    [Theory]
    [InlineData("itself")]
    [InlineData("a list")]
    [InlineData("its authority")]
    [InlineData("its authority leaves ca")]
    [InlineData("its authority moves from ca to revoked")]
    public async Task A_revoked_client_is_disconnected_within_seconds_and_stays_blocked_without_affecting_others(
        string revocation
    )
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        using var department = new TestAuthority("department", _ours);
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Tls = _files,
                Clock = time,
                // In memory, no fsync waits for the frozen clock or seems slow after a jump.
                Alter = static options => options.Node.DataDir = NodeOptions.InMemoryDataDir,
            },
            TestContext.Current.CancellationToken
        );
        var stolen = _partner.Issue("billing");
        using var thief = await RawClient.ConnectAsync(broker.KafkaEndpoint, TlsHandshake.ClientPresenting(stolen));
        using var other = await RawClient.ConnectAsync(
            broker.KafkaEndpoint,
            TlsHandshake.ClientPresenting(department.Issue("audit"), department.Pem)
        );
        await AskAsync(thief);
        await AskAsync(other);

        var (file, text) = revocation switch
        {
            "itself" => (_revokedFile, stolen.Certificate),
            "a list" => (_revokedFile, _partner.Revoke(stolen.Certificate)),
            "its authority" => (_revokedFile, _partner.Pem),
            _ => (_ca, $"{_ours.Pem}\n"),
        };
        File.WriteAllText(file, text);
        if (revocation == "its authority moves from ca to revoked")
            File.WriteAllText(_revokedFile, _partner.Pem);
        for (var second = 0; second < 3; second++)
            time.Advance(TimeSpan.FromSeconds(1));

        await thief.AssertClosedAsync();
        await AskAsync(other);
        Assert.NotNull(
            await Record.ExceptionAsync(async () =>
            {
                using var again = await RawClient.ConnectAsync(
                    broker.KafkaEndpoint,
                    TlsHandshake.ClientPresenting(stolen)
                );
                await AskAsync(again);
            })
        );
    }

    [Fact]
    public async Task Connections_to_the_admin_endpoint_end_too_and_the_log_names_the_client_of_a_listener()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                LoggerFactory = _log,
                Tls = _files,
                Alter = options => options.Admin.Tls = _files,
            },
            TestContext.Current.CancellationToken
        );
        var stolen = _ours.Issue("billing");
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint, TlsHandshake.ClientPresenting(stolen));
        using var scraper = await RawClient.ConnectAsync(broker.AdminEndpoint, TlsHandshake.ClientPresenting(stolen));
        await AskAsync(client);
        await scraper.SendRawAsync("HEAD /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        using var response = new StreamReader(scraper.Tls, leaveOpen: true);
        while (await response.ReadLineAsync(TestContext.Current.CancellationToken) is { Length: > 0 })
            continue;

        File.WriteAllText(_revokedFile, stolen.Certificate);

        await client.AssertClosedAsync();
        // Kestrel closes an idle connection after two minutes, so wait less than that.
        await scraper.AssertClosedAsync().WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await BrokerCluster.EventuallyAsync(() =>
            _log.HasMessage(
                $"its certificate is revoked or no longer trusted. CN=billing is not trusted: the certificate of CN=billing is revoked in {_revokedFile}"
            )
        );
    }

    [Fact]
    public void A_certificate_that_has_only_expired_keeps_its_connection()
    {
        using var old = X509Certificate2.CreateFromPem(_ours.Issue("old", until: -1).Certificate);
        var authorities = new TrustedAuthorities(_ca, CertificateReader.ReadPem(_ca), null);

        Assert.Null(authorities.Revalidate([old.RawData]));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void The_file_may_have_comments_and_lists_without_entries_as_any_editor_saves_it(string encoding)
    {
        var (stolen, sound) = (_ours.Issue("billing").Certificate, _ours.Issue("audit").Certificate);
        File.WriteAllText(_revokedFile, "# nobody yet\r\n\r\n", Encoding.GetEncoding(encoding));
        Assert.False(IsWithdrawn(stolen));

        File.WriteAllText(
            _revokedFile,
            $"{_partner.Revoke()}\nLost with a laptop:\n{stolen}\n".ReplaceLineEndings("\r\n"),
            Encoding.GetEncoding(encoding)
        );

        Assert.Equal((true, false), (IsWithdrawn(stolen), IsWithdrawn(sound)));
    }

    [Fact]
    public void A_partly_invalid_file_is_rejected()
    {
        var stolen = _ours.Issue("billing");

        AssertRefused("01:02", "it must contain only certificates and CRLs in PEM form");
        AssertRefused(stolen.Key, "it must contain only certificates and CRLs in PEM form");
        AssertRefused($"{_partner.Pem}\n{stolen.Certificate[..100]}", "one of its PEM blocks is truncated or corrupt");
        AssertRefused(PemEncoding.WriteString("X509 CRL", [0x30, 0x03, 0x30, 0x01, 0x02]), "it contains a corrupt CRL");

        void AssertRefused(string text, string why)
        {
            File.WriteAllText(_revokedFile, text);
            Assert.StartsWith(
                $"admin.tls.revoked: {_revokedFile} cannot be used: {why}",
                ListenerTls.ProblemWith(_files, "admin.tls")?.Message,
                StringComparison.Ordinal
            );
        }
    }

    private static Task<ApiVersionsResponse> AskAsync(RawClient client) =>
        client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);

    private bool IsWithdrawn(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return RevocationList.Read(_revokedFile).Contains(certificate);
    }
}

using System.Net;
using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Framework;

/// <summary>TLS options, against a broker whose certificate name does not match its address.</summary>
public class TlsTests(LiveCluster live)
{
    [Fact]
    public async Task Each_TLS_error_names_the_next_flag_needed_to_connect()
    {
        using var files = new CertificateFolder();
        var tls = new ListenerTlsOptions
        {
            Certificate = files.Issue("broker", "broker.example"),
            ClientAuth = TlsClientAuth.Require,
            Ca = files.CaFile,
        };
        await using var broker = await EmbeddedBroker.StartAsync(
            new EmbeddedBrokerOptions { Tls = tls },
            TestContext.Current.CancellationToken
        );
        var (certificate, key) = files.IssueEncrypted("alice");
        var shell = live.WithoutBroker();
        string[] words = ["topic", "list", "-b", broker.BootstrapServers];

        (await AddAsync()).Fails(ExitCode.CannotConnect, "--tls");
        (await AddAsync("--tls")).Fails(ExitCode.CannotConnect, "--tls-ca");
        (await AddAsync("--tls-ca", files.CaFile)).Fails(ExitCode.CannotConnect, "--tls-server-name");
        (await AddAsync("--tls-server-name", "broker.example")).Fails(ExitCode.CannotConnect, "--tls-cert");
        (await AddAsync("--tls-cert", certificate, "--tls-key", key)).Fails(
            ExitCode.CannotConnect,
            "--tls-key-password-file"
        );
        (await AddAsync("--tls-key-password-file", shell.Write("key-password", CertificateFolder.Password))).Expect(
            ExitCode.Success
        );

        Task<Outcome> AddAsync(params string[] more) => shell.RunAsync(words = [.. words, .. more]);
    }

    [Fact]
    public async Task The_admin_endpoint_is_trusted_by_the_same_rules()
    {
        using var files = new CertificateFolder();
        var options = new EmbeddedBrokerOptions
        {
            Alter = broker => broker.Admin.Tls.Certificate = files.Issue("broker", "broker.example"),
        };
        await using var broker = await EmbeddedBroker.StartAsync(options, TestContext.Current.CancellationToken);

        Assert.Contains(
            "--tls-ca",
            (await Assert.ThrowsAsync<CliException>(() => GetAsync(null, "broker.example"))).Reason,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "not for 127.0.0.1",
            (await Assert.ThrowsAsync<CliException>(() => GetAsync(files.CaFile, null))).Reason,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "not for other.example",
            (await Assert.ThrowsAsync<CliException>(() => GetAsync(files.CaFile, "other.example"))).Reason,
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.OK, await GetAsync(files.CaFile, "broker.example"));

        async Task<HttpStatusCode> GetAsync(string? authority, string? name)
        {
            using var endpoint = new AdminEndpoint(
                new Uri($"https://{broker.Server!.AdminEndpoint}"),
                new TlsOptions { CaFile = authority, ServerName = name },
                sasl: null
            );
            return (await endpoint.GetAsync("healthz", TestContext.Current.CancellationToken)).Status;
        }
    }
}

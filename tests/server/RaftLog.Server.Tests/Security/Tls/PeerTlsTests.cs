using System.Net.Security;
using System.Security.Authentication;
using RaftLog.PeerProtocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Tls;
using RaftLog.TestKit.Brokers;
using static RaftLog.Server.Tests.Security.Tls.TlsHandshake;

namespace RaftLog.Server.Tests.Security.Tls;

/// <summary>TLS between brokers, configured by <c>cluster.listener.tls</c>, over loopback.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private readonly TlsFolder _folder = new();
    private readonly RecordedLog _log = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Brokers_of_one_authority_trust_each_other_whatever_host_their_certificates_name()
    {
        using var authority = new TestAuthority("ours");
        var (one, other) = (Open(_folder.Write("one", authority)), Open(_folder.Write("other", authority)));

        Assert.Equal((null, null), await ShakeHandsAsync(one.Dialling(), other.ServerOptions()));

        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task A_peer_certificate_from_another_CA_is_rejected_and_identified_in_the_log()
    {
        using var authority = new TestAuthority("ours");
        using var outsider = new TestAuthority("theirs");
        var acceptor = Open(_folder.Write("broker", authority));

        var (_, accepting) = await ShakeHandsAsync(
            ClientPresenting(outsider.Issue("intruder")),
            acceptor.ServerOptions()
        );

        Assert.IsType<AuthenticationException>(accepting);
        var line = Assert.Single(_log.Lines);
        Assert.StartsWith(
            "tls: Rejected the certificate of a connecting broker: CN=intruder is not trusted: ",
            line,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_broker_does_not_connect_to_a_peer_with_a_certificate_from_another_CA()
    {
        using var authority = new TestAuthority("ours");
        using var outsider = new TestAuthority("theirs");
        var dialler = Open(_folder.Write("broker", authority));

        var (dialling, _) = await ShakeHandsAsync(dialler.Dialling(), ServerPresenting(outsider.Issue("intruder")));

        Assert.IsType<PeerCertificateException>(dialling);
        var line = Assert.Single(_log.Lines);
        Assert.StartsWith(
            "tls: Rejected the certificate of localhost:1: CN=intruder is not trusted: ",
            line,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_broker_without_a_certificate_is_refused()
    {
        using var authority = new TestAuthority("ours");
        var acceptor = Open(_folder.Write("broker", authority));

        var (_, accepting) = await ShakeHandsAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate?.Subject == "CN=broker",
            },
            acceptor.ServerOptions()
        );

        Assert.IsType<AuthenticationException>(accepting);
        Assert.StartsWith(
            "tls: Rejected the certificate of a connecting broker: no certificate was presented",
            Assert.Single(_log.Lines),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_certificate_that_is_out_of_date_is_refused()
    {
        using var authority = new TestAuthority("ours");
        var acceptor = Open(_folder.Write("broker", authority));

        var (_, accepting) = await ShakeHandsAsync(
            ClientPresenting(authority.Issue("late", until: -1)),
            acceptor.ServerOptions()
        );

        Assert.IsType<AuthenticationException>(accepting);
        Assert.Contains("CN=late is not trusted", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Renewed_files_serve_the_next_connection_and_unusable_ones_change_nothing()
    {
        using var authority = new TestAuthority("ours");
        using var next = new TestAuthority("next");
        var files = _folder.Write("one", authority);
        var (one, other) = (Open(files), Open(_folder.Write("other", next)));
        Assert.IsType<AuthenticationException>(
            (await ShakeHandsAsync(one.Dialling(), other.ServerOptions())).Accepting
        );

        File.WriteAllText(files.Key!, "half a file");
        Assert.IsType<AuthenticationException>(
            (await ShakeHandsAsync(one.Dialling(), other.ServerOptions())).Accepting
        );
        _folder.Write("one", next);

        Assert.Equal((null, null), await ShakeHandsAsync(one.Dialling(), other.ServerOptions()));
        Assert.True(_log.HasMessage("the previous certificates remain in use"));
        Assert.True(_log.HasMessage("for other brokers: new connections use CN=one"));
    }

    [Fact]
    public async Task Files_behind_links_are_renewed_by_exchanging_their_folder()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Symbolic links need a privilege on Windows.");
        using var authority = new TestAuthority("ours");
        using var next = new TestAuthority("next");
        var files = _folder.Write("one", authority);
        foreach (var generation in (string[])["before", "after"])
            Directory.CreateDirectory(Path.Combine(_folder.Path, generation));
        var linked = new PeerTlsOptions
        {
            Certificate = Link(files.Certificate!),
            Key = Link(files.Key!),
            Ca = Link(files.Ca!),
        };
        Point("before");
        _folder.Write("one", next);
        foreach (var path in (string[])[files.Certificate!, files.Key!, files.Ca!])
            File.Move(path, Path.Combine(_folder.Path, "after", Path.GetFileName(path)));
        var (one, other) = (Open(linked), Open(_folder.Write("other", next)));
        Assert.IsType<AuthenticationException>(
            (await ShakeHandsAsync(one.Dialling(), other.ServerOptions())).Accepting
        );

        Directory.Delete(Path.Combine(_folder.Path, "current"));
        Point("after");

        Assert.Equal((null, null), await ShakeHandsAsync(one.Dialling(), other.ServerOptions()));

        // Like a Kubernetes secret mount: the file's symlink is unchanged, and the directory it points through is
        // swapped.
        string Link(string path)
        {
            var name = Path.GetFileName(path);
            File.Move(path, Path.Combine(_folder.Path, "before", name));
            return File.CreateSymbolicLink(
                Path.Combine(_folder.Path, $"linked-{name}"),
                Path.Combine("current", name)
            ).FullName;
        }

        void Point(string folder) => Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "current"), folder);
    }

    [Theory]
    [InlineData("certificate")]
    [InlineData("key")]
    [InlineData("ca")]
    public void An_unusable_file_is_reported_with_its_config_key(string key)
    {
        using var authority = new TestAuthority("ours");
        var files = _folder.Write("one", authority);
        var path = key switch
        {
            "certificate" => files.Certificate!,
            "key" => files.Key!,
            _ => files.Ca!,
        };
        File.WriteAllText(path, "nonsense");

        var rejection = Assert.Throws<BrokerStartException>(() => Open(files));

        Assert.StartsWith(
            $"cluster.listener.tls.{key}: {path} cannot be used: ",
            rejection.Message,
            StringComparison.Ordinal
        );
        File.Delete(path);
        Assert.StartsWith(
            $"cluster.listener.tls.{key}: {path} cannot be used: ",
            Assert.Throws<BrokerStartException>(() => Open(files)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_invalid_key_is_rejected_with_the_reason()
    {
        using var authority = new TestAuthority("ours");
        var (files, others) = (_folder.Write("one", authority), _folder.Write("two", authority));
        var key = File.ReadAllText(others.Key!);

        AssertRefused(key, $"it is not the key of the certificate in {files.Certificate}");
        AssertRefused(
            key.Replace("PRIVATE", "ENCRYPTED PRIVATE", StringComparison.Ordinal),
            "it is encrypted; openssl pkey -in FILE -out NEWFILE decrypts it"
        );
        AssertRefused(File.ReadAllText(files.Certificate!), "it holds no private key in PEM form");

        void AssertRefused(string text, string why)
        {
            File.WriteAllText(files.Key!, text);
            Assert.EndsWith(
                $"{files.Key} cannot be used: {why}",
                Assert.Throws<BrokerStartException>(() => Open(files)).Message,
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public void Partial_tls_settings_are_rejected_and_empty_settings_disable_tls()
    {
        var options = new BrokerOptions();
        Assert.DoesNotContain(BrokerOptionsChecks.Of(options), e =>
            e.ToString().Contains("tls", StringComparison.Ordinal)
        );
        Assert.Null(
            PeerTls.Open(
                options.Cluster.Listener.Tls,
                static (_, _) => { },
                TimeProvider.System,
                _log.CreateLogger("tls")
            )
        );
        options.Cluster.Listener.Tls.Certificate = "node.crt";

        var errors = BrokerOptionsChecks.Of(options).Select(e => e.ToString()).ToList();

        Assert.Equal(2, errors.Count);
        Assert.Contains(
            "cluster.listener.tls.key: is required because cluster.listener.tls.certificate is set",
            errors[0],
            StringComparison.Ordinal
        );
        Assert.Contains(
            "cluster.listener.tls.ca: is required because cluster.listener.tls.certificate is set",
            errors[1],
            StringComparison.Ordinal
        );
    }

    // Open returns non-null, because the files are configured.
    private PeerTls Open(PeerTlsOptions files) =>
        PeerTls.Open(files, static (_, _) => { }, TimeProvider.System, _log.CreateLogger("tls"))!;
}

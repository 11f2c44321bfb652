using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections;
using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Security;

/// <summary>Certificates that do not come from files.</summary>
public sealed class CertificateSourceTests : IAsyncDisposable, IClassFixture<RaftLogBroker>
{
    private readonly CertificateFolder _files = new();
    private readonly ConcurrentQueue<string> _seen = new();
    private readonly AuthenticatingProxy _proxy;
    private readonly string _caPem;
    private readonly X509Certificate2 _ca;

    public CertificateSourceTests(RaftLogBroker broker)
    {
        _caPem = File.ReadAllText(_files.CaFile);
        _ca = X509Certificate2.CreateFromPem(_caPem);
        _proxy = new AuthenticatingProxy(
            broker.Proxy.Broker!,
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = SslStreamCertificateContext.Create(
                    _files.IssueLoaded("broker", "localhost"),
                    [],
                    offline: true
                ),
                ClientCertificateRequired = true,
                AllowTlsResume = false,
                RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                {
                    _seen.Enqueue($"{certificate?.Subject} of {chain?.ChainElements.Count}");
                    return certificate is not null;
                },
            }
        );
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        _ca.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task Pem_text_is_accepted_with_a_separate_encrypted_key_or_with_escaped_line_breaks()
    {
        var (certificate, key) = _files.IssueEncrypted("split");
        var split = new TlsOptions
        {
            CaPem = _caPem,
            CertificatePem = Text(certificate),
            KeyPem = Text(key),
            KeyPassword = CertificateFolder.Password,
        };

        await ConnectAsync(split);
        await ConnectAsync(
            new()
            {
                CaPem = _caPem.ReplaceLineEndings("\\n"),
                CertificatePem = Text(_files.Issue("joined")).ReplaceLineEndings("\\n"),
            }
        );

        Assert.Equal(["CN=split of 1", "CN=joined of 1"], _seen);
        Assert.DoesNotContain("BEGIN", new RaftLogClientOptions { Tls = split }.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Objects_serve_several_connections_and_intermediates_are_sent()
    {
        using var root = new TestAuthority("root");
        using var issuer = new TestAuthority("intermediate", root);
        using var intermediate = X509Certificate2.CreateFromPem(issuer.Pem);
        using var own = TestAuthority.Load(issuer.Issue("object"));
        var tls = new TlsOptions
        {
            CaCertificates = [_ca],
            Certificate = own,
            IntermediateCertificates = [intermediate],
        };

        await ConnectAsync(tls);
        await ConnectAsync(tls);

        Assert.Equal(["CN=object of 2", "CN=object of 2"], _seen);
        Assert.All([own, intermediate, _ca], static c => Assert.NotEqual(IntPtr.Zero, c.Handle));
    }

    [Fact]
    public async Task Callbacks_rotate_certificates_for_new_connections_and_their_failure_is_retriable_and_not_quoted()
    {
        using var first = _files.IssueLoaded("first");
        using var second = _files.IssueLoaded("second");
        X509Certificate2? current = null;
        await using var client = Client(
            new()
            {
                CaProvider = _ => ValueTask.FromResult<X509Certificate2Collection>([_ca]),
                CertificateProvider = _ =>
                    ValueTask.FromResult(current ?? throw new InvalidOperationException("vault secret")),
            }
        );

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));
        current = first;
        await client.ConnectAsync(Ct);
        current = second;
        await client.Admin.ListGroupsAsync(Ct).ToListAsync(Ct);

        Assert.True(failure.IsRetriable);
        Assert.Contains(
            "Tls.CertificateProvider failed with InvalidOperationException.",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("vault secret", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["CN=first of 1", "CN=second of 1"], _seen);
    }

    [Fact]
    public async Task A_callback_that_never_returns_is_named_after_the_connect_timeout()
    {
        var (clock, called) = (
            new FakeTimeProvider(),
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        var options = new RaftLogClientOptions { TimeProvider = clock, Tls = new() };
        options.Tls.CaProvider = _ =>
        {
            called.SetResult();
            return new(new TaskCompletionSource<X509Certificate2Collection>().Task);
        };

        var opening = BrokerConnector.ConnectAsync(
            new BrokerAddress("localhost", _proxy.Port),
            options,
            static () => { },
            Ct
        );
        await called.Task.WaitAsync(Ct);
        clock.Advance(options.ConnectTimeout);

        Assert.Equal(
            "Tls.CaProvider did not return within ConnectTimeout.",
            (await Assert.ThrowsAsync<CallFailedException>(() => opening)).Message
        );
    }

    [Fact]
    public async Task A_store_is_searched_by_thumbprint_or_by_whole_subject_for_the_newest_valid_certificate()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only there is a store a folder that the test can remove");
        var name = $"raftlog-test-{Guid.NewGuid():N}";
        using var old = SelfSigned("billing, O=old", -9, 9);
        try
        {
            using (var store = new X509Store(name, StoreLocation.CurrentUser, OpenFlags.ReadWrite))
            {
                store.AddRange([
                    _ca,
                    old,
                    SelfSigned("billing, O=new", -2, 9),
                    SelfSigned("billing, O=future", 2, 9),
                    SelfSigned("billing2", -1, 9),
                ]);
            }

            await ConnectAsync(With(new() { Subject = "billing" }));
            await ConnectAsync(With(new() { Subject = old.Subject }));
            await ConnectAsync(
                With(
                    new() { Thumbprint = $"\u200e{string.Join(' ', old.GetCertHash().Select(static b => $"{b:x2}"))}" }
                )
            );

            Assert.Equal(["CN=billing, O=new of 1", "CN=billing, O=old of 1", "CN=billing, O=old of 1"], _seen);
            await AssertFailsAsync(
                With(new() { Subject = "bill" }),
                $"Tls.CertificateStore: the store CurrentUser/{name} cannot be used: it holds no certificate with the subject 'bill'."
            );
            await AssertFailsAsync(
                With(new() { Subject = "CN=billing, O=future" }),
                "has expired, or is not valid yet"
            );
            await AssertFailsAsync(With(new() { Subject = _ca.Subject }), "has no private key");
        }
        finally
        {
            Directory.Delete(
                Path.Combine(
                    Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
                    ".dotnet/corefx/cryptography/x509stores",
                    name
                ),
                recursive: true
            );
        }

        TlsOptions With(CertificateStoreOptions own) =>
            new()
            {
                CaStore = new() { Name = name, Thumbprint = _ca.GetCertHashString(HashAlgorithmName.SHA256) },
                CertificateStore = own with { Name = name },
            };
    }

    [Fact]
    public async Task An_unusable_certificate_source_is_reported_without_its_contents()
    {
        using var others = new CertificateFolder();
        var (certificate, key) = _files.IssueEncrypted("own");

        await AssertFailsAsync(
            new() { CaPem = "BEGIN nothing" },
            "Tls.CaPem: the PEM text cannot be used: it holds no certificate in PEM form."
        );
        await AssertFailsAsync(new() { CaPem = Text(others.CaFile) }, "Set Tls.CaPem to the CA that issued it.");
        await AssertFailsAsync(
            new() { CertificatePem = Text(certificate), KeyPem = Text(key) },
            "the key is encrypted: set Tls.KeyPassword"
        );
        await AssertFailsAsync(
            new() { CertificatePem = Text(certificate), KeyPem = Text(_files.Issue("other")) },
            "Tls.CertificatePem: the PEM text cannot be used"
        );
        await AssertFailsAsync(
            new() { Certificate = _ca },
            "Tls.Certificate: the given certificate cannot be used: it has no private key."
        );
        await AssertFailsAsync(new() { CaProvider = static _ => default }, "Tls.CaProvider returned null.");
    }

    [Fact]
    public void Conflicting_and_incomplete_options_are_rejected()
    {
        foreach (
            var (tls, message) in ((TlsOptions, string)[])
                [
                    (
                        new() { CaFile = "ca.pem", CaPem = _caPem },
                        "Tls.CaFile and Tls.CaPem each set the trusted CAs: keep only one."
                    ),
                    (
                        new() { Certificate = _ca, CertificateStore = new() },
                        "Tls.Certificate and Tls.CertificateStore each set the client certificate"
                    ),
                    (
                        new() { CertificateFile = "own.pem", KeyPem = "key" },
                        "Tls.KeyPem is set, and Tls.CertificatePem is not"
                    ),
                    (
                        new() { CertificateFile = "own.pem", KeyFile = _caPem },
                        "Tls.KeyFile holds PEM text instead of a path: set Tls.KeyPem."
                    ),
                    (new() { CaCertificates = [] }, "Tls.CaCertificates is empty"),
                    (
                        new() { IntermediateCertificates = [_ca] },
                        "Tls.IntermediateCertificates is set without a client certificate"
                    ),
                    (new() { CaStore = new() }, "Tls.CaStore needs either Thumbprint or Subject"),
                    (
                        new() { CertificateStore = new() { Thumbprint = "abc" } },
                        "Tls.CertificateStore.Thumbprint must have 40"
                    ),
                ]
        )
        {
            Assert.StartsWith(
                message,
                Assert.Throws<ArgumentException>(() => Client(tls)).Message,
                StringComparison.Ordinal
            );
        }
    }

    private static string Text(string path) => File.ReadAllText(path);

    private static X509Certificate2 SelfSigned(string name, int firstDay, int lastDay) =>
        TestAuthority.Load(TestAuthority.SelfSigned(name, firstDay, lastDay));

    private RaftLogClient Client(TlsOptions tls) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = _proxy.Address,
                Tls = tls,
                RetryBackoff = TimeSpan.FromMilliseconds(1),
            }
        );

    private async Task ConnectAsync(TlsOptions tls)
    {
        await using var client = Client(tls);
        await client.ConnectAsync(Ct);
    }

    private async Task AssertFailsAsync(TlsOptions tls, string expected)
    {
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => ConnectAsync(tls));
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("BEGIN", failure.ToString(), StringComparison.Ordinal);
    }
}

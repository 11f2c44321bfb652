using System.Net.Security;
using RaftLog.Client.Connections;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Security;

public sealed class TlsTests(RaftLogBroker broker) : IDisposable, IClassFixture<RaftLogBroker>
{
    private readonly CertificateFolder _files = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Records_round_trip_over_tls()
    {
        await using var proxy = Proxy("localhost");
        await using var client = Connect(proxy, new() { CaFile = _files.CaFile });
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, byte[]>();
        await using var reader = client.CreateReader<string, byte[]>(topic);
        var value = new byte[100_000];
        Random.Shared.NextBytes(value);

        await producer.SendAsync(topic, "k", value, ct: Ct);

        Assert.Equal(value, (await reader.ReadAsync(Position.Earliest, Position.End, Ct).SingleAsync(Ct)).Value);
    }

    [Fact]
    public async Task A_certificate_for_another_host_is_refused_unless_its_name_is_expected()
    {
        await using var proxy = Proxy("broker.example");
        await using var client = Connect(proxy, new() { CaFile = _files.CaFile });
        await using var informed = Connect(proxy, new() { CaFile = _files.CaFile, ServerName = "broker.example" });

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DescribeTopicAsync("t", Ct));
        await informed.ConnectAsync(Ct);

        Assert.False(failure.IsRetriable);
        Assert.Contains(
            "the broker's certificate is not for localhost, but for broker.example.",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.Contains("Tls.ServerName", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_untrusted_CA_is_reported_and_new_connections_use_updated_files()
    {
        using var others = new CertificateFolder();
        await using var proxy = Proxy("localhost");
        await using var machine = Connect(proxy, new());
        await using var client = Connect(proxy, new() { CaFile = others.CaFile });

        var byMachine = await Assert.ThrowsAsync<RaftLogException>(() => machine.ConnectAsync(Ct));
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));
        File.Copy(_files.CaFile, others.CaFile, overwrite: true);
        await client.ConnectAsync(Ct);

        Assert.Contains(
            "which is not a trusted CA in this machine's trust store.",
            byMachine.Message,
            StringComparison.Ordinal
        );
        Assert.EndsWith("Set Tls.CaFile to the CA that issued it.", byMachine.Message, StringComparison.Ordinal);
        Assert.Contains($"was not signed by the CA in {others.CaFile}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_certificate_is_loaded_from_every_supported_file_format()
    {
        await using var proxy = Proxy("localhost", asksForCertificate: true);
        var (certificate, key) = _files.IssueEncrypted("encrypted");

        foreach (
            var own in (TlsOptions[])
                [
                    new() { CertificateFile = _files.Issue("plain") },
                    new()
                    {
                        CertificateFile = certificate,
                        KeyFile = key,
                        KeyPassword = CertificateFolder.Password,
                    },
                    new() { CertificateFile = _files.IssuePkcs12("store"), KeyPassword = CertificateFolder.Password },
                ]
        )
        {
            await using var client = Connect(proxy, own with { CaFile = _files.CaFile });
            await client.ConnectAsync(Ct);
            Assert.DoesNotContain(CertificateFolder.Password, client.Options.ToString(), StringComparison.Ordinal);
        }

        await using var nobody = Connect(proxy, new() { CaFile = _files.CaFile });
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => nobody.ConnectAsync(Ct));
        Assert.Contains("Tls.CertificateFile", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_whose_key_is_still_to_be_written_is_read_again()
    {
        await using var proxy = Proxy("localhost", asksForCertificate: true);
        var (certificate, key) = _files.IssueEncrypted("renewed");
        var written = await File.ReadAllBytesAsync(key, Ct);
        File.Copy(_files.IssueEncrypted("old").Key, key, overwrite: true);
        var tls = new TlsOptions
        {
            CaFile = _files.CaFile,
            CertificateFile = certificate,
            KeyFile = key,
            KeyPassword = CertificateFolder.Password,
        };
        var pause = TimeSpan.FromMilliseconds(7);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = proxy.Address,
                Tls = tls,
                RetryBackoff = pause,
                TimeProvider = new ClockWithPauses(pause, () => File.WriteAllBytes(key, written)),
            }
        );

        await client.ConnectAsync(Ct);

        Assert.NotNull(client.ClusterId);
    }

    [Fact]
    public async Task A_half_renewed_certificate_is_a_retriable_error_for_a_client_that_has_connected()
    {
        await using var proxy = Proxy("localhost", asksForCertificate: true);
        var (certificate, key) = _files.IssueEncrypted("old");
        var renewed = _files.IssueEncrypted("renewed");
        await using var client = Connect(
            proxy,
            new()
            {
                CaFile = _files.CaFile,
                CertificateFile = certificate,
                KeyFile = key,
                KeyPassword = CertificateFolder.Password,
            }
        );
        await client.ConnectAsync(Ct);
        File.Copy(renewed.Certificate, certificate, overwrite: true);

        var failure = await Assert.ThrowsAsync<CallFailedException>(OpenAsync);
        File.Copy(renewed.Key, key, overwrite: true);
        using var connection = await OpenAsync();

        Assert.True(failure.Problem.IsRetriable);
        Assert.Contains($"{certificate} cannot be used", failure.Message, StringComparison.Ordinal);

        Task<BrokerConnection> OpenAsync() =>
            BrokerConnection.OpenAsync(new("localhost", proxy.Port), client.Core.Services, static () => { }, Ct);
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, ": it holds no certificate in PEM form.")]
    public async Task A_missing_or_empty_file_is_named(bool exists, string reason)
    {
        var file = Path.ChangeExtension(_files.CaFile, "unusable");
        if (exists)
            await File.WriteAllTextAsync(file, "", Ct);
        await using var proxy = Proxy("localhost");
        await using var client = Connect(proxy, new() { CaFile = file });

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DescribeTopicAsync("t", Ct));

        Assert.False(failure.IsRetriable);
        Assert.Contains($"Tls.CaFile: {file} cannot be used{reason}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tls_at_a_plain_port_and_none_at_a_port_with_tls_are_distinguished()
    {
        await using var proxy = Proxy("localhost");
        var options = new RaftLogClientOptions
        {
            BootstrapServers = proxy.Address,
            ConnectTimeout = TimeSpan.FromSeconds(30),
        };
        await using var plain = new RaftLogClient(options);
        await using var secured = new RaftLogClient(
            options with
            {
                BootstrapServers = $"{broker.Proxy.Broker}",
                Tls = new() { CaFile = _files.CaFile },
            }
        );

        var tooLittle = await Assert.ThrowsAsync<RaftLogException>(() => plain.ConnectAsync(Ct));
        var tooMuch = await Assert.ThrowsAsync<RaftLogException>(() => secured.ConnectAsync(Ct));

        Assert.Equal(ErrorCode.NetworkException, tooLittle.ErrorCode);
        Assert.Contains("et Tls in the client's options", tooLittle.Message, StringComparison.Ordinal);
        Assert.Contains("the listener may not use TLS", tooMuch.Message, StringComparison.Ordinal);
    }

    private static RaftLogClient Connect(AuthenticatingProxy proxy, TlsOptions tls) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = proxy.Address,
                Tls = tls,
                RetryBackoff = TimeSpan.FromMilliseconds(10),
            }
        );

    private AuthenticatingProxy Proxy(string host, bool asksForCertificate = false) =>
        new(
            broker.Proxy.Broker!,
            new SslServerAuthenticationOptions
            {
                ServerCertificate = _files.IssueLoaded($"broker-{host}", host),
                ClientCertificateRequired = asksForCertificate,
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                    certificate is not null || !asksForCertificate,
            }
        );

    /// <summary>Runs an action when a delay of the given length starts.</summary>
    private sealed class ClockWithPauses(TimeSpan pause, Action act) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == pause)
                act();
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}

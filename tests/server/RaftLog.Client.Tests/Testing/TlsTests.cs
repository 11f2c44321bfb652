using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

public sealed class TlsTests : IDisposable
{
    private readonly CertificateFolder _files = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_broker_that_requires_certificates_serves_clients_that_have_one()
    {
        var options = new EmbeddedBrokerOptions
        {
            Topics = { ["orders"] = 1 },
            Tls = new ListenerTlsOptions
            {
                Certificate = _files.Issue("broker", "127.0.0.1"),
                ClientAuth = TlsClientAuth.Require,
                Ca = _files.CaFile,
            },
        };
        await using var broker = await EmbeddedBroker.StartAsync(options, Ct);
        var tls = new TlsOptions { CaFile = _files.CaFile };
        await using var known = Connect(broker, tls with { CertificateFile = _files.Issue("billing") });
        await using var unknown = Connect(broker, tls);
        await using var producer = known.CreateProducer<string, string>();

        Assert.Equal(0, (await producer.SendAsync("orders", "k", "v", ct: Ct)).Offset);

        var refusal = await Assert.ThrowsAsync<RaftLogException>(() => unknown.ConnectAsync(Ct));
        Assert.Contains("Tls.CertificateFile", refusal.Message, StringComparison.Ordinal);

        using var otherCa = new CertificateFolder();
        await using var foreign = Connect(broker, tls with { CertificateFile = otherCa.Issue("billing") });
        var rejection = await Assert.ThrowsAsync<RaftLogException>(() => foreign.ConnectAsync(Ct));
        Assert.Contains("rejected the client certificate", rejection.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("inner exception", rejection.Message, StringComparison.Ordinal);
    }

    private static RaftLogClient Connect(EmbeddedBroker broker, TlsOptions tls) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Tls = tls,
                RetryBackoff = TimeSpan.FromMilliseconds(10),
            }
        );
}

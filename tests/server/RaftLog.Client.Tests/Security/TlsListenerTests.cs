using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Security;

/// <summary>The client against a RaftLog TLS listener.</summary>
public sealed class TlsListenerTests : IDisposable
{
    private readonly CertificateFolder _files = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Large_records_of_several_partitions_come_back_as_they_were_sent()
    {
        await using var broker = await StartAsync(
            new ListenerTlsOptions { Certificate = _files.Issue("broker", "127.0.0.1") }
        );
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Tls = new() { CaFile = _files.CaFile },
            }
        );
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 4 }, ct: Ct);
        await using var producer = client.CreateProducer<int, byte[]>();
        await using var reader = client.CreateReader<int, byte[]>("t");
        var random = new Random(7);
        var sent = new Dictionary<int, byte[]>();
        for (var i = 0; i < 60; i++)
        {
            random.NextBytes(sent[i] = new byte[random.Next(1, 900_000)]);
            await producer.EnqueueAsync("t", i, sent[i], ct: Ct);
        }

        await producer.FlushAsync(Ct);
        var read = 0;
        await foreach (var record in reader.ReadAsync(Position.Earliest, Position.End, Ct))
        {
            Assert.Equal(sent[record.Key], record.Value);
            read++;
        }

        Assert.Equal(sent.Count, read);
    }

    private static Task<EmbeddedBroker> StartAsync(ListenerTlsOptions tls) =>
        EmbeddedBroker.StartAsync(new() { Tls = tls }, Ct);
}

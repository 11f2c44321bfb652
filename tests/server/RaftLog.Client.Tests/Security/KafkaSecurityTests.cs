using System.Diagnostics;
using System.Text;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Security;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class KafkaSecurityTests(KafkaBroker broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SaslMechanism.Plain)]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    [InlineData(SaslMechanism.OAuthBearer)]
    public async Task Records_round_trip_after_authentication_over_tls(SaslMechanism mechanism)
    {
        await using var client = Connect(
            s => s.SaslPort,
            new()
            {
                Mechanism = mechanism,
                Username = KafkaSecurity.Username,
                Password = KafkaSecurity.Password,
                TokenProvider = TokenAsync,
            }
        );

        await ExchangeAsync(client);
    }

    [Theory]
    [InlineData(SaslMechanism.Plain)]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    public async Task A_wrong_password_is_refused_at_once(SaslMechanism mechanism)
    {
        await using var client = Connect(
            s => s.SaslPort,
            new()
            {
                Mechanism = mechanism,
                Username = KafkaSecurity.Username,
                Password = "wrong",
            }
        );

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DescribeTopicAsync("t", Ct));

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, failure.ErrorCode);
        Assert.Contains("Check Sasl in the client's options", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_outlives_sessions_of_two_seconds()
    {
        await using var client = Connect(
            s => s.SaslPort,
            new() { Username = KafkaSecurity.Username, Password = KafkaSecurity.Password }
        );
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.FromMilliseconds(20) });

        // If the machine stalls, reauthentication may be too late. The test then retries on the next connection, and no
        // record is lost.
        var sent = 0;
        for (var attempt = 0; attempt < 5; attempt++)
        {
            var connection = await client.Core.ProduceConnections.GetAsync(
                client.Core.Metadata.View.Brokers.Values.Single(),
                Ct
            );
            var start = Stopwatch.GetTimestamp();
            while (connection.IsOpen && Stopwatch.GetElapsedTime(start) < TimeSpan.FromSeconds(5))
                Assert.Equal(sent++, (await producer.SendAsync(topic, "k", sent, ct: Ct)).Offset);
            if (connection.IsOpen)
                return;
        }

        Assert.Fail("No connection lived for longer than a session.");
    }

    [Fact]
    public async Task A_client_certificate_is_presented_when_the_broker_requests_one()
    {
        await using var client = Connect(s => s.MutualPort, null, withCertificate: true);
        await using var nobody = Connect(s => s.MutualPort, null);

        await ExchangeAsync(client);
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => nobody.ConnectAsync(Ct));

        Assert.Contains("Tls.CertificateFile", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tls_at_a_plain_port_and_none_at_a_port_with_tls_are_distinguished()
    {
        await using var secured = broker.Connect(o =>
            (o.BootstrapServers, o.Tls) = (
                $"{broker.Proxy.Broker}",
                new() { CaFile = broker.Security.Certificates.CaFile }
            )
        );
        await using var plain = new RaftLogClient($"localhost:{broker.Security.TlsPort}");

        var tooMuch = await Assert.ThrowsAsync<RaftLogException>(() => secured.ConnectAsync(Ct));
        var tooLittle = await Assert.ThrowsAsync<RaftLogException>(() => plain.ConnectAsync(Ct));

        Assert.Contains("the listener may not use TLS", tooMuch.Message, StringComparison.Ordinal);
        Assert.Contains("et Tls in the client's options", tooLittle.Message, StringComparison.Ordinal);
    }

    /// <summary>An unsigned token, which Kafka accepts when no keys are configured.</summary>
    private static ValueTask<string> TokenAsync(CancellationToken ct)
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        return ValueTask.FromResult(
            $"{Encode("{\"alg\":\"none\"}")}.{Encode($"{{\"sub\":\"alice\",\"iat\":{now},\"exp\":{now + 600}}}")}."
        );

        static string Encode(string json) =>
            Convert.ToBase64String(Encoding.UTF8.GetBytes(json)).TrimEnd('=').Replace('+', '-').Replace('/', '_');
    }

    private static async Task ExchangeAsync(RaftLogClient client)
    {
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>();
        await using var reader = client.CreateReader<string, string>(topic);

        await producer.SendAsync(topic, "k", "v", ct: Ct);

        Assert.Equal("v", (await reader.ReadAsync(Position.Earliest, Position.End, Ct).SingleAsync(Ct)).Value);
    }

    private RaftLogClient Connect(Func<KafkaSecurity, int> port, SaslOptions? sasl, bool withCertificate = false) =>
        broker.Connect(o =>
        {
            o.BootstrapServers = $"localhost:{port(broker.Security)}";
            o.Sasl = sasl;
            o.Tls = new()
            {
                CaFile = broker.Security.Certificates.CaFile,
                CertificateFile = withCertificate ? broker.Security.Certificates.Issue("client") : null,
            };
        });
}

using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Security;

/// <summary>The client against a RaftLog SASL listener.</summary>
public sealed class SaslListenerTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SaslMechanism.Plain)]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    public async Task Records_round_trip_after_authentication_and_a_wrong_password_is_rejected_at_once(
        SaslMechanism mechanism
    )
    {
        await using var broker = await StartAsync();
        await using var client = Connect(broker, mechanism, "first-secret");
        await using var outsider = Connect(broker, mechanism, "wrong");

        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>();
        await using var reader = client.CreateReader<string, string>("t");
        await producer.SendAsync("t", "k", "v", ct: Ct);
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => outsider.Admin.DescribeTopicAsync("t", Ct));

        Assert.Equal("v", (await reader.ReadAsync(Position.Earliest, Position.End, Ct).SingleAsync(Ct)).Value);
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, failure.ErrorCode);
    }

    [Fact]
    public async Task Password_authentication_works_over_tls()
    {
        using var files = new CertificateFolder();
        await using var broker = await StartAsync(tls: new() { Certificate = files.Issue("broker", "127.0.0.1") });
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Tls = new() { CaFile = files.CaFile },
                Sasl = new()
                {
                    Mechanism = SaslMechanism.Plain,
                    Username = "admin",
                    Password = "first-secret",
                },
            }
        );

        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 }, ct: Ct);
    }

    [Fact]
    public async Task A_client_without_authentication_gets_nothing()
    {
        await using var broker = await StartAsync();
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                ConnectTimeout = TimeSpan.FromSeconds(5),
            }
        );

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));

        Assert.Contains(
            "If the listener requires SASL authentication, set Sasl in the client's options.",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_producer_reauthenticates_without_a_new_connection_and_loses_nothing()
    {
        var clock = new FakeTimeProvider();
        await using var broker = await StartAsync(sessionLifetime: TimeSpan.FromMinutes(10));
        await using var client = new RaftLogClient(
            Options(broker, SaslMechanism.ScramSha256, "first-secret") with
            {
                // The clock jumps must trigger only reauthentication, and no timeouts.
                TimeProvider = clock,
                RequestTimeout = TimeSpan.FromHours(1),
                CallTimeout = TimeSpan.FromHours(1),
                MetadataAgeMax = TimeSpan.FromHours(1),
                ConnectionIdleMax = TimeSpan.FromHours(1),
            }
        );
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>(
            new ProducerOptions<string, int> { Linger = TimeSpan.Zero }
        );

        for (var sent = 0; sent < 4; sent++)
        {
            if (sent > 0)
                clock.Advance(TimeSpan.FromMinutes(9.5));
            Assert.Equal(sent, (await producer.SendAsync("t", "k", sent, ct: Ct)).Offset);
            await client.Admin.DescribeTopicAsync("t", Ct);
            await client.Admin.ListGroupsAsync(ct: Ct).CountAsync(Ct);
        }

        using var http = new HttpClient { BaseAddress = new Uri($"http://{broker.AdminEndpoint}") };
        var metrics = await http.GetStringAsync("/metrics", Ct);

        // Records, metadata and admin calls have a connection each. All three authenticate, and again after each jump.
        Assert.Equal(["3"], ValuesOf("raftlog_kafka_connections_opened_total{"));
        Assert.Equal(["12"], ValuesOf("raftlog_kafka_requests_total{api=\"SaslHandshake\",result=\"ok\"}"));

        IEnumerable<string> ValuesOf(string series) =>
            metrics
                .Split('\n')
                .Where(line => line.StartsWith(series, StringComparison.Ordinal))
                .Select(static line => line.Split(' ')[^1]);
    }

    private static RaftLogClient Connect(EmbeddedBroker broker, SaslMechanism mechanism, string password) =>
        new(Options(broker, mechanism, password));

    private static RaftLogClientOptions Options(EmbeddedBroker broker, SaslMechanism mechanism, string password) =>
        new()
        {
            BootstrapServers = broker.BootstrapServers,
            Sasl = new()
            {
                Mechanism = mechanism,
                Username = "admin",
                Password = password,
                AllowUnencryptedSecrets = true,
            },
        };

    private static Task<EmbeddedBroker> StartAsync(TimeSpan? sessionLifetime = null, ListenerTlsOptions? tls = null) =>
        EmbeddedBroker.StartAsync(
            new()
            {
                Tls = tls,
                Alter = options =>
                {
                    options.Listeners[0].Security = tls is null
                        ? ListenerSecurity.SaslPlaintext
                        : ListenerSecurity.SaslTls;
                    options.Listeners[0].Sasl.Mechanisms =
                    [
                        ListenerSaslMechanism.Plain,
                        ListenerSaslMechanism.ScramSha256,
                        ListenerSaslMechanism.ScramSha512,
                    ];
                    options.Listeners[0].Sasl.SessionLifetime = sessionLifetime;
                    options.Security.Administrator = new() { Name = "admin", Password = "first-secret" };
                },
            },
            Ct
        );
}

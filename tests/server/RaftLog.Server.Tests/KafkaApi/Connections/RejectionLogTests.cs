using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>Log lines about rejected clients name the client, the attempt and the fix.</summary>
public sealed class RejectionLogTests : IDisposable
{
    private readonly RecordedLog _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task An_unsupported_authentication_attempt_is_rejected_and_logged()
    {
        await using var broker = await StartAsync();
        using var client = await IntroducedAsync(broker);

        var response = await client.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new SaslHandshakeRequest { Mechanism = "PLAIN" },
            1
        );

        Assert.Equal(ErrorCode.IllegalSaslState, response.ErrorCode);
        AssertSaid(
            "(client.id 'billing-7', apache-kafka-java 3.9.0) on listener external, which does not use SASL",
            "set the client's security.protocol to PLAINTEXT"
        );
    }

    [Theory]
    [InlineData("\0alice\0secret-word")]
    [InlineData("\0ABCDEFGHIJKLMNOPQRS\0secret-word")]
    [InlineData("n,,n=alice,r=secret-word")]
    [InlineData("n,a=alice,\u0001auth=Bearer secret-word\u0001\u0001")]
    public async Task Raw_credentials_outside_a_request_are_recognised_and_never_logged(string token)
    {
        await using var broker = await StartAsync();
        using var client = await IntroducedAsync(broker);

        await client.SendFrameAsync(Encoding.UTF8.GetBytes(token));
        await client.AssertClosedAsync();

        AssertSaid("it sent SASL credentials", "set the client's security.protocol to PLAINTEXT");
        Assert.False(_log.HasMessage("secret"));
        Assert.False(_log.HasMessage("BCD"));
    }

    [Theory]
    [InlineData(
        "\u0016\u0003\u0001\u0002\u0000\u0001",
        "it sent TLS; this listener uses plaintext, so set the client's security.protocol to PLAINTEXT"
    )]
    [InlineData(
        "GET /metrics HTTP/1.1\r\n",
        "it sent HTTP; this port serves the Kafka protocol, and metrics and health are at the admin endpoint (admin.port)"
    )]
    public async Task Another_protocol_is_named_also_where_its_start_could_be_a_length(string start, string said)
    {
        await using var broker = await StartAsync(static options =>
            (options.Network.RequestBytesMax, options.Network.RequestMemoryMax) = (1 << 30, 1 << 30)
        );
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);

        await client.SendRawAsync(Encoding.Latin1.GetBytes(start));
        await client.AssertClosedAsync();

        AssertSaid("Closed 127.0.0.1:", said);
    }

    [Fact]
    public async Task Rejected_versions_and_sizes_are_logged_with_their_limits_and_the_client()
    {
        await using var broker = await StartAsync();
        using (var old = await IntroducedAsync(broker))
        {
            await old.SendFrameAsync([0, 0, 0, 99, 0, 0, 0, 9, 0xff, 0xff]);
            await old.AssertClosedAsync();
        }

        using var large = await IntroducedAsync(broker);
        await large.SendRawAsync(new byte[] { 0x0f, 0, 0, 0 });
        await large.AssertClosedAsync();

        AssertSaid(
            "(client.id 'billing-7', apache-kafka-java 3.9.0) on listener external: it sent version 99 of Produce, which is not supported (supported versions: 0 to"
        );
        AssertSaid(
            "(client.id 'billing-7', apache-kafka-java 3.9.0) on listener external: it sent a request that is too large: 251658240 bytes, and at most 104857600 are accepted (network.requestBytesMax)"
        );
    }

    [Fact]
    public async Task Repeated_rejections_of_a_client_log_one_line_and_a_final_count()
    {
        await using (var broker = await StartAsync())
        {
            for (var i = 0; i < 20; i++)
            {
                using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
                client.ClientId = $"pool-{i}";
                await client.SendAsync(new ApiVersionsRequest(), 0);
                await client.ReadAsync<ApiVersionsResponse>();
                await client.SendFrameAsync([0x7f, 0, 0, 0, 0, 0, 0, 1]);
                await client.AssertClosedAsync();
            }

            Assert.Single(_log.Lines, IsRefusal);
        }

        Assert.Equal(2, _log.Lines.Count(IsRefusal));
        AssertSaid("(19 more times within ");
    }

    [Fact]
    public async Task One_connection_too_many_names_the_limit()
    {
        await using var broker = await StartAsync(static options => options.Network.ConnectionsMax = 1);
        using var first = await IntroducedAsync(broker);

        await RawClient.AssertRefusedAsync(broker.KafkaEndpoint);

        AssertSaid(
            "Rejected a connection from 127.0.0.1:",
            "on listener external: connection limit reached (connectionsMax is 1)."
        );
    }

    [Fact]
    public async Task One_connection_too_many_names_the_limit_that_was_altered_at_run_time()
    {
        await using var broker = await StartAsync(static options => options.Network.ConnectionsMax = 500);
        var clients = new List<RawClient> { await IntroducedAsync(broker) };
        var limit = new IncrementalAlterConfigsRequest.AlterableConfig
        {
            Name = "max.connections",
            ConfigOperation = 0,
            Value = "10",
        };
        await clients[0]
            .RoundTripAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                new IncrementalAlterConfigsRequest
                {
                    Resources =
                    [
                        new IncrementalAlterConfigsRequest.AlterConfigsResource
                        {
                            ResourceType = 4,
                            ResourceName = "",
                            Configs = [limit],
                        },
                    ],
                },
                1
            );
        while (clients.Count < 10)
            clients.Add(await IntroducedAsync(broker));

        await RawClient.AssertRefusedAsync(broker.KafkaEndpoint);

        AssertSaid("Rejected a connection from 127.0.0.1:", " is 10).");
        clients.ForEach(static client => client.Dispose());
    }

    [Fact]
    public async Task A_client_that_triggers_topic_creation_is_logged_with_a_truncated_id()
    {
        await using var broker = await StartAsync();
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        client.ClientId = new string('c', 30_000);

        await client.CreateTopicAsync("orders");

        AssertSaid("orders", $"client '{new string('c', 64)}...' at 127.0.0.1");
    }

    private static bool IsRefusal(string line) => line.Contains("an unknown API", StringComparison.Ordinal);

    private static async Task<RawClient> IntroducedAsync(EmbeddedBroker broker)
    {
        var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        client.ClientId = "billing-7";
        await client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(
            new ApiVersionsRequest { ClientSoftwareName = "apache-kafka-java", ClientSoftwareVersion = "3.9.0" },
            3
        );
        return client;
    }

    private void AssertSaid(params string[] parts) =>
        Assert.True(
            _log.Lines.Any(line => parts.All(part => line.Contains(part, StringComparison.Ordinal))),
            string.Join('\n', _log.Lines)
        );

    private Task<EmbeddedBroker> StartAsync(Action<BrokerOptions>? alter = null) =>
        EmbeddedBroker.StartAsync(new() { LoggerFactory = _log, Alter = alter }, TestContext.Current.CancellationToken);
}

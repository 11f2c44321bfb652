using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

/// <summary>Secrets in requests stay out of logs, responses and metrics.</summary>
public sealed class SecretRedactionTests
{
    /// <summary>Has the length of a salted password.</summary>
    private const string Secret = "recognisable-secret-0123456789ab";

    /// <summary>
    /// Sends every mutating request, with a secret in every possible field. No log line or response may contain it.
    /// </summary>
    [Fact]
    public async Task No_secret_is_in_the_log_a_response_or_a_metric()
    {
        using var log = new RecordedLog();
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                LoggerFactory = log,
                Alter = static options =>
                {
                    options.Listeners[0].Security = ListenerSecurity.SaslPlaintext;
                    options.Listeners[0].Sasl.Mechanisms = [ListenerSaslMechanism.Plain];
                    options.Security.Administrator = new() { Name = "admin", Password = Secret };
                },
            },
            TestContext.Current.CancellationToken
        );
        using (var outsider = await RawClient.ConnectAsync(broker.KafkaEndpoint))
        {
            await outsider.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
                new() { Mechanism = "PLAIN" },
                1
            );
            var rejected = await outsider.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                new() { AuthBytes = Encoding.UTF8.GetBytes($"\0{Secret}\0{Secret}") },
                2
            );
            Assert.Equal(ErrorCode.SaslAuthenticationFailed, rejected.ErrorCode);
            AssertNoSecret(rejected);
        }

        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        await client.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = "PLAIN" }, 1);
        await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new() { AuthBytes = Encoding.UTF8.GetBytes($"\0admin\0{Secret}") },
            2
        );
        var bytes = Encoding.UTF8.GetBytes(Secret);
        foreach (var (type, name) in ((sbyte, string)[])[(2, "t"), (4, ""), (4, "1"), (32, "g")])
        {
            foreach (
                var config in (string[])
                    [
                        "sasl.jaas.config",
                        "ssl.keystore.password",
                        "listener.name.external.plain.sasl.jaas.config",
                        "retention.ms",
                        "invented",
                    ]
            )
            {
                AssertNoSecret(
                    await client.RoundTripAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                        new()
                        {
                            Resources =
                            [
                                new()
                                {
                                    ResourceType = type,
                                    ResourceName = name,
                                    Configs = [new() { Name = config, Value = Secret }],
                                },
                            ],
                        },
                        1
                    ),
                    config == "retention.ms"
                );
                AssertNoSecret(
                    await client.RoundTripAsync<AlterConfigsRequest, AlterConfigsResponse>(
                        new()
                        {
                            Resources =
                            [
                                new()
                                {
                                    ResourceType = type,
                                    ResourceName = name,
                                    Configs = [new() { Name = config, Value = Secret }],
                                },
                            ],
                        },
                        2
                    ),
                    config == "retention.ms"
                );
            }
        }

        AssertNoSecret(
            await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
                new()
                {
                    Topics =
                    [
                        new()
                        {
                            Name = "t",
                            NumPartitions = 1,
                            ReplicationFactor = 1,
                            Configs = [new() { Name = "sasl.jaas.config", Value = Secret }],
                        },
                    ],
                    TimeoutMs = 9000,
                },
                7
            )
        );
        AssertNoSecret(
            await client.RoundTripAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
                new()
                {
                    Upsertions =
                    [
                        new()
                        {
                            Name = "bob",
                            Mechanism = 1,
                            Iterations = 4096,
                            Salt = bytes,
                            SaltedPassword = bytes,
                        },
                        new()
                        {
                            Name = "eve",
                            Mechanism = 1,
                            Iterations = 1,
                            Salt = bytes,
                            SaltedPassword = bytes,
                        },
                    ],
                },
                0
            )
        );
        AssertNoSecret(
            await client.RoundTripAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
                new() { Users = null },
                0
            )
        );
        AssertNoSecret(
            await client.RoundTripAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                new() { Resources = [new() { ResourceType = 4, ResourceName = "1" }] },
                4
            )
        );

        Assert.Contains(log.Audited(), static line =>
            line.Contains(": AlterUserScramCredentials user bob (set SCRAM-SHA-256): None", StringComparison.Ordinal)
        );
        Assert.Contains(log.Audited(), static line =>
            line.Contains("User:admin at 127.0.0.1:", StringComparison.Ordinal)
            && line.Contains(": Login  (PLAIN): None", StringComparison.Ordinal)
        );
        Assert.Contains(log.Audited(), static line =>
            line.Contains(": Login  (wrong user or password): SaslAuthenticationFailed", StringComparison.Ordinal)
        );
        Assert.All(log.Lines, static line => AssertNoSecret(line));
        using var http = new HttpClient();
        AssertNoSecret(
            await http.GetStringAsync(
                new Uri($"http://{broker.AdminEndpoint}/metrics"),
                TestContext.Current.CancellationToken
            )
        );
    }

    /// <param name="response">The response to check.</param>
    /// <param name="isItsOwn">True if Kafka echoes a non-numeric value to its sender.</param>
    private static void AssertNoSecret<T>(T response, bool isItsOwn = false)
        where T : IWireMessage
    {
        if (!isItsOwn)
            AssertNoSecret(System.Text.Json.JsonSerializer.Serialize(response, response.GetType()));
    }

    private static void AssertNoSecret(string text)
    {
        foreach (
            var form in (string[])
                [
                    Secret,
                    Convert.ToBase64String(Encoding.UTF8.GetBytes(Secret)),
                    Convert.ToHexString(Encoding.UTF8.GetBytes(Secret)),
                ]
        )
            Assert.DoesNotContain(form, text, StringComparison.OrdinalIgnoreCase);
    }
}

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Confluent.Kafka;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Compatibility;

/// <summary>librdkafka gets tokens by itself, from an issuer in this process.</summary>
public sealed class TokenAuthenticationTests : IAsyncLifetime
{
    private static readonly RSA Key = RSA.Create(2048);

    private readonly WebApplication _issuer;
    private string _audience = "raftlog";

    public TokenAuthenticationTests()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _issuer = builder.Build();
        _issuer.Urls.Add("http://127.0.0.1:0");
        _issuer.MapGet("/keys", Keys);
        _issuer.MapPost("/token", () =>
            Results.Text(
                $$"""{"access_token":"{{Token()}}","token_type":"Bearer","expires_in":600}""",
                "application/json"
            )
        );
    }

    public async ValueTask InitializeAsync() => await _issuer.StartAsync();

    public ValueTask DisposeAsync() => _issuer.DisposeAsync();

    [Fact]
    public async Task A_client_with_a_token_of_the_issuer_exchanges_records()
    {
        await using var broker = await StartAsync();
        using var producer = Client.Producer(broker.Bootstrap, LogIn);

        var written = await producer.ProduceAsync(
            new TopicPartition("tokens", 0),
            new Message<byte[]?, byte[]?> { Value = [1] },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(0, written.Offset.Value);
        Assert.Equal(
            [1],
            Assert.Single(Client.ReadToEnd(broker.Bootstrap, "tokens", recordsMin: 1, configure: LogIn)).Message.Value
        );
    }

    [Fact]
    public async Task A_token_for_another_audience_is_rejected()
    {
        await using var broker = await StartAsync();
        _audience = "other";
        var rejected = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var config = new AdminClientConfig { BootstrapServers = broker.Bootstrap };
        LogIn(config);
        using var admin = new AdminClientBuilder(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler(
                (_, error) =>
                {
                    if (error.Code == ErrorCode.Local_Authentication)
                        rejected.TrySetResult(error.Reason);
                }
            )
            .Build();

        Assert.Contains(
            "invalid_token",
            await rejected.Task.WaitAsync(Client.WaitMax, TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    private Task<DiskBroker> StartAsync() =>
        DiskBroker.StartAsync(options =>
        {
            options.Listeners[0].Security = ListenerSecurity.SaslPlaintext;
            options.Listeners[0].Sasl.Mechanisms = [ListenerSaslMechanism.OAuthBearer];
            options.Listeners[0].Sasl.OAuth = new()
            {
                Issuer = "https://issuer.test",
                Audience = "raftlog",
                JwksUrl = _issuer.Urls.First() + "/keys",
            };
        });

    private void LogIn(ClientConfig config)
    {
        config.SecurityProtocol = SecurityProtocol.SaslPlaintext;
        config.SaslMechanism = SaslMechanism.OAuthBearer;
        config.SaslOauthbearerMethod = SaslOauthbearerMethod.Oidc;
        config.SaslOauthbearerTokenEndpointUrl = _issuer.Urls.First() + "/token";
        config.SaslOauthbearerClientId = "librdkafka";
        config.SaslOauthbearerClientSecret = "any";
    }

    private string Keys()
    {
        var parts = Key.ExportParameters(includePrivateParameters: false);
        return $$"""{"keys":[{"kty":"RSA","use":"sig","kid":"1","n":"{{Encode(parts.Modulus!)}}","e":"{{Encode(parts.Exponent!)}}"}]}""";
    }

    private string Token()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var claims =
            $$"""{"iss":"https://issuer.test","aud":"{{_audience}}","sub":"librdkafka","iat":{{now}},"exp":{{now + 600}}}""";
        var unsigned = $"{Encode("""{"alg":"RS256","kid":"1"}"""u8)}.{Encode(Encoding.UTF8.GetBytes(claims))}";
        return $"{unsigned}.{Encode(Key.SignData(Encoding.UTF8.GetBytes(unsigned), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";
    }

    private static string Encode(ReadOnlySpan<byte> bytes) => Base64Url.EncodeToString(bytes);
}

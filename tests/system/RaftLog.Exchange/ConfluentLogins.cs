using System.Text.Json;
using Confluent.Kafka;

namespace RaftLog.Exchange;

/// <summary>Runs Confluent.Kafka authentication attempts; see <c>tests/system/interop/attempts.sh</c>.</summary>
internal static class ConfluentLogins
{
    internal const string Mode = "logins";

    internal static async Task<int> RunAsync(string authority)
    {
        var lines = (await Console.In.ReadToEndAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await Task.WhenAll(
            lines
                .Select(static line => line.Split(' '))
                .Select(async words =>
                {
                    var config = new ProducerConfig
                    {
                        ClientId = words[0],
                        BootstrapServers = words[1],
                        SecurityProtocol = SecurityProtocol.SaslSsl,
                        SslCaLocation = authority,
                        MessageTimeoutMs = (int)Tool.TimeMax.TotalMilliseconds,
                        LingerMs = 100, // paces repeated writes
                    };
                    var builder = await LoggingInAsync(config, mechanism: words[2], user: words[3], secret: words[4]);
                    Console.WriteLine($"{words[0]}: {await WriteAsync(builder, words.ElementAtOrDefault(5))}");
                })
        );
        return 0;
    }

    private static async Task<ProducerBuilder<Null, string>> LoggingInAsync(
        ProducerConfig config,
        string mechanism,
        string user,
        string secret
    )
    {
        config.Set("sasl.mechanism", mechanism);
        if (mechanism != "OAUTHBEARER")
        {
            (config.SaslUsername, config.SaslPassword) = (user, secret);
            return new(config);
        }

        if (!secret.EndsWith("/expired", StringComparison.Ordinal))
        {
            (config.SaslOauthbearerMethod, config.SaslOauthbearerTokenEndpointUrl) = (
                SaslOauthbearerMethod.Oidc,
                secret
            );
            (config.SaslOauthbearerClientId, config.SaslOauthbearerClientSecret) = (user, "any");
            return new(config);
        }

        // librdkafka does not send a token that it knows has expired, so pass the token with a false expiry time.
        using var http = new HttpClient();
        using var form = new FormUrlEncodedContent([new("grant_type", "client_credentials"), new("client_id", user)]);
        using var response = await http.PostAsync(new Uri(secret), form);
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        var token = json.RootElement.GetProperty("access_token").GetString();
        var end = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        return new ProducerBuilder<Null, string>(config).SetOAuthBearerTokenRefreshHandler(
            (client, _) => client.OAuthBearerSetToken(token, end, user)
        );
    }

    /// <summary>
    /// librdkafka reports authentication failures to the error handler, and keeps the record queued for a retry.
    /// </summary>
    private static async Task<string> WriteAsync(ProducerBuilder<Null, string> builder, string? file)
    {
        var rejection = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var producer = builder
            .SetLogHandler(static (_, _) => { })
            .SetErrorHandler(
                (_, error) =>
                {
                    if (error.Code == Confluent.Kafka.ErrorCode.Local_Authentication)
                        rejection.TrySetResult($"{error.Code}: {error.Reason}");
                }
            )
            .Build();
        return await await Task.WhenAny(rejection.Task, KeepWritingAsync(producer, file));
    }

    private static async Task<string> KeepWritingAsync(IProducer<Null, string> producer, string? file)
    {
        try
        {
            do await producer.ProduceAsync("logins", new Message<Null, string> { Value = "hello" });
            while (File.Exists(file));
            return "written";
        }
        catch (KafkaException e)
        {
            return $"{e.Error.Code}: {e.Error.Reason}";
        }
    }
}

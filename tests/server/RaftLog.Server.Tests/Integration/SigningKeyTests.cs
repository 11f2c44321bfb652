using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>A broker that starts while its token issuer is down.</summary>
public sealed class SigningKeyTests
{
    private volatile bool _isIssuerUp;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_without_signing_keys_is_not_ready_and_calls_no_token_invalid()
    {
        using var issuer = new TokenIssuer();
        await using var keys = await ServeKeysAsync(issuer);
        await using var broker = await StartBrokerAsync(issuer, keys.Urls.First());
        var (server, token) = (broker.Server!, issuer.TokenFor("anna"));
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", token) } };
        Uri[] urls =
        [
            new($"http://{server.AdminEndpoint}/readyz"),
            new($"http://{server.AdminEndpoint}/api/v1/topics"),
            new($"{broker.SchemaRegistryUrl}/subjects"),
        ];

        foreach (var url in urls)
            Assert.Equal((url, HttpStatusCode.ServiceUnavailable), (url, await StatusAsync(url)));
        await Assert.ThrowsAnyAsync<IOException>(() => AuthenticateAsync(server, token));

        _isIssuerUp = true;

        foreach (var url in urls)
            await Waiting.UntilAsync(async () => await StatusAsync(url) == HttpStatusCode.OK);
        var response = await AuthenticateAsync(server, token);
        Assert.Equal((ErrorCode.None, 0), (response.ErrorCode, response.AuthBytes.Length));

        async Task<HttpStatusCode> StatusAsync(Uri url)
        {
            using var reply = await http.GetAsync(url, Ct);
            return reply.StatusCode;
        }
    }

    private static Task<EmbeddedBroker> StartBrokerAsync(TokenIssuer issuer, string jwksUrl) =>
        EmbeddedBroker.StartAsync(
            new EmbeddedBrokerOptions
            {
                Alter = options =>
                {
                    var (listener, oauth) = (options.Listeners[0], options.Listeners[0].Sasl.OAuth);
                    listener.Security = ListenerSecurity.SaslPlaintext;
                    listener.Sasl.Mechanisms = [ListenerSaslMechanism.OAuthBearer];
                    (oauth.Issuer, oauth.Audience, oauth.JwksUrl) = (issuer.Name, TokenIssuer.Audience, jwksUrl);
                },
            },
            Ct
        );

    private static async Task<SaslAuthenticateResponse> AuthenticateAsync(BrokerServer server, string token)
    {
        using var client = await RawClient.ConnectAsync(server.KafkaEndpoints[0]);
        await client.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new() { Mechanism = "OAUTHBEARER" },
            1
        );
        return await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new() { AuthBytes = Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {token}\u0001\u0001") },
            1
        );
    }

    private async Task<WebApplication> ServeKeysAsync(TokenIssuer issuer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var application = builder.Build();
        application.Urls.Add("http://127.0.0.1:0");
        application.MapGet("/", () =>
            _isIssuerUp ? Results.Text(File.ReadAllText(issuer.JwksFile)) : Results.StatusCode(503)
        );
        await application.StartAsync(Ct);
        return application;
    }
}

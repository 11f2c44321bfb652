using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authentication;
using RaftLog.Simulation.Wire;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>SASL over sockets: requests allowed before authentication, and how failed connections close.</summary>
public sealed class AuthenticationTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_client_that_authenticates_is_served(short version)
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        var handshake = await ChooseAsync(client, "PLAIN");

        var response = await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            Token("\0admin\0first-secret"),
            version
        );
        var metadata = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
            new MetadataRequest { Topics = null },
            9
        );

        Assert.Equal(ErrorCode.None, handshake.ErrorCode);
        Assert.Equal(["PLAIN", "SCRAM-SHA-256"], handshake.Mechanisms);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        Assert.Single(metadata.Brokers);
    }

    [Fact]
    public async Task Wrong_credentials_get_responses_and_then_the_connection_ends()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await ChooseAsync(client, "PLAIN");

        var response = await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            Token("\0admin\0wrong"),
            2
        );

        Assert.Equal(
            (ErrorCode.SaslAuthenticationFailed, "Authentication failed: Invalid username or password"),
            (response.ErrorCode, response.ErrorMessage)
        );
        await client.AssertClosedAsync();
        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Contains(ConnectionCloseReason.LoginFailed));
    }

    [Fact]
    public async Task An_unknown_mechanism_gets_the_supported_list_and_the_connection_closes()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();

        var response = await ChooseAsync(client, "GSSAPI");

        Assert.Equal(ErrorCode.UnsupportedSaslMechanism, response.ErrorCode);
        Assert.Equal(["PLAIN", "SCRAM-SHA-256"], response.Mechanisms);
        await client.AssertClosedAsync();
    }

    [Fact]
    public async Task Tokens_have_no_header_after_a_version_0_handshake()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await ChooseAsync(client, "SCRAM-SHA-256", 0);
        var scram = new ScramClient(System.Security.Cryptography.HashAlgorithmName.SHA256, "admin", "first-secret");

        await client.SendFrameAsync(Encoding.UTF8.GetBytes(scram.First));
        var challenge = await client.ReadFrameAsync();
        await client.SendFrameAsync(Encoding.UTF8.GetBytes(scram.Final(Encoding.UTF8.GetString(challenge!))));
        var end = await client.ReadFrameAsync();

        Assert.Equal(scram.ExpectedSignature(), Encoding.UTF8.GetString(end!));
        Assert.Single(
            (
                await client.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = null }, 9)
            ).Brokers
        );
    }

    [Theory]
    [InlineData("first-secret", true)]
    [InlineData("wrong", false)]
    public async Task Without_headers_success_is_an_empty_token_and_failure_closes_the_connection(
        string password,
        bool isRight
    )
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await ChooseAsync(client, "PLAIN", 0);

        await client.SendFrameAsync(Encoding.UTF8.GetBytes($"\0admin\0{password}"));
        var response = await client.ReadFrameAsync();

        if (isRight)
            Assert.Empty(response!);
        else
            Assert.Null(response);
    }

    [Fact]
    public async Task A_request_before_authentication_ends_the_connection_without_a_response()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();

        await client.SendAsync(new MetadataRequest { Topics = null }, 9);

        await client.AssertClosedAsync();
        Assert.DoesNotContain(broker.Metrics.Answered, static response => response.Api == ApiKey.Metadata);
    }

    [Fact]
    public async Task An_unauthenticated_client_has_a_lower_request_size_limit()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();

        await client.SendRawAsync(new byte[] { 0, 1, 0, 1 });

        await client.AssertClosedAsync();
    }

    [Fact]
    public async Task A_user_may_send_large_requests()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await ChooseAsync(client, "PLAIN");
        await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            Token("\0admin\0first-secret"),
            2
        );

        await client.CreateTopicAsync("t");
        await client.ProduceAsync("t", Batches.Of(new string('x', 200_000)));
    }

    [Fact]
    public async Task Unauthenticated_connections_are_closed()
    {
        var time = new FakeTimeProvider();
        await using var broker = await StartAsync(time: time);
        using var outsider = await broker.ConnectAsync();
        using var user = await broker.ConnectAsync();
        await outsider.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        await ChooseAsync(user, "PLAIN");
        await user.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(Token("\0admin\0first-secret"), 2);

        time.Advance(TimeSpan.FromSeconds(31));

        await outsider.AssertClosedAsync();
        Assert.Single(
            (
                await user.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = null }, 9)
            ).Brokers
        );
    }

    [Fact]
    public async Task An_unauthenticated_client_gets_few_requests()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        for (var i = 0; i < new ConnectionLimits().UnauthenticatedRequestsMax; i++)
            await client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);

        await client.SendAsync(new ApiVersionsRequest(), 0);

        await client.AssertClosedAsync();
    }

    [Fact]
    public async Task The_oldest_unauthenticated_connection_makes_room_for_a_new_one()
    {
        await using var broker = await StartAsync(static options => options.Network.UnauthenticatedConnectionsMax = 2);
        using var user = await broker.ConnectAsync();
        await user.LogInAsync("admin", "first-secret");
        using var oldest = await broker.ConnectAsync();
        await ChooseAsync(oldest, "PLAIN");
        using var older = await broker.ConnectAsync();
        await older.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);

        using var newest = await broker.ConnectAsync();
        await newest.LogInAsync("admin", "first-secret");

        await oldest.AssertClosedAsync();
        await older.LogInAsync("admin", "first-secret");
        Assert.Single(
            (
                await user.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = null }, 9)
            ).Brokers
        );
    }

    [Fact]
    public async Task Some_clients_authenticate_however_many_connect_after_them()
    {
        await using var broker = await StartAsync(static options => options.Network.UnauthenticatedConnectionsMax = 2);
        var clients = new List<RawClient>();
        for (var i = 0; i < 10; i++)
        {
            clients.Add(await broker.ConnectAsync());
            await clients[i].RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        }

        await clients[2].LogInAsync("admin", "first-secret");

        Assert.Single(
            (
                await clients[2]
                    .RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = null }, 9)
            ).Brokers
        );
        clients.ForEach(static client => client.Dispose());
    }

    [Fact]
    public async Task Unauthenticated_clients_neither_use_nor_wait_for_the_request_budget()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Alter = RequireSasl,
                Connections = static limits => limits with { RequestMemoryBytesMax = 1000 },
            }
        );
        using var client = await broker.ConnectAsync();
        broker.Connections.RequestMemory.Take(2000);

        // The response to the first request shows that the broker has read the beginning of the second.
        byte[] incomplete = [0, 0, 0x10, 0, .. new byte[500]];
        await client.SendRawAsync((byte[])[.. client.Encode(new ApiVersionsRequest(), 0).Span, .. incomplete]);
        await client.ReadAsync<ApiVersionsResponse>();
        using var other = await broker.ConnectAsync();
        await other.LogInAsync("admin", "first-secret");

        Assert.Equal(2000, broker.Connections.RequestMemory.HeldBytes);
        broker.Connections.RequestMemory.Return(this, 2000);
    }

    [Fact]
    public async Task A_disconnect_cancels_a_delayed_authentication()
    {
        await using var broker = await StartAsync(time: new FakeTimeProvider());
        for (var i = 0; i < AuthenticationBackoff.FreeFailures; i++)
        {
            using var guessing = await broker.ConnectAsync();
            await ChooseAsync(guessing, "PLAIN");
            await guessing.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                Token("\0admin\0wrong"),
                2
            );
            await guessing.AssertClosedAsync();
        }

        using (var leaving = await broker.ConnectAsync())
        {
            await ChooseAsync(leaving, "PLAIN");
            await leaving.SendAsync(Token("\0admin\0first-secret"), 2);
        }

        // The clock is frozen, so the backoff never expires.
        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Count > AuthenticationBackoff.FreeFailures);
        Assert.Single(broker.Metrics.Ends, static end => end == ConnectionCloseReason.ByClient);
    }

    [Fact]
    public async Task A_client_that_does_not_reauthenticate_is_disconnected_at_the_next_request()
    {
        var time = new FakeTimeProvider();
        await using var broker = await StartAsync(
            static options => options.Listeners[0].Sasl.SessionLifetime = TimeSpan.FromMinutes(1),
            time
        );
        using var client = await broker.ConnectAsync();
        using var renewed = await broker.ConnectAsync();
        foreach (var each in (RawClient[])[client, renewed])
        {
            await ChooseAsync(each, "PLAIN");
            Assert.Equal(
                60_000,
                (
                    await each.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                        Token("\0admin\0first-secret"),
                        1
                    )
                ).SessionLifetimeMs
            );
        }

        time.Advance(TimeSpan.FromSeconds(61));
        await ChooseAsync(renewed, "PLAIN");
        await renewed.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            Token("\0admin\0first-secret"),
            1
        );

        await client.SendAsync(new MetadataRequest { Topics = null }, 9);
        await client.AssertClosedAsync();
        Assert.Single(
            (
                await renewed.RoundTripAsync<MetadataRequest, MetadataResponse>(
                    new MetadataRequest { Topics = null },
                    9
                )
            ).Brokers
        );
    }

    private static Task<TestBroker> StartAsync(Action<BrokerOptions>? alter = null, TimeProvider? time = null) =>
        TestBroker.StartAsync(new TestBrokerOptions { Alter = RequireSasl + alter, RequestTime = time });

    private static void RequireSasl(BrokerOptions options)
    {
        options.Listeners[0].Security = ListenerSecurity.SaslPlaintext;
        options.Listeners[0].Sasl.Mechanisms = [ListenerSaslMechanism.Plain, ListenerSaslMechanism.ScramSha256];
        options.Security.Administrator = new() { Name = "admin", Password = "first-secret" };
    }

    private static Task<SaslHandshakeResponse> ChooseAsync(RawClient client, string mechanism, short version = 1) =>
        client.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new SaslHandshakeRequest { Mechanism = mechanism },
            version
        );

    private static SaslAuthenticateRequest Token(string text) => new() { AuthBytes = Encoding.UTF8.GetBytes(text) };
}

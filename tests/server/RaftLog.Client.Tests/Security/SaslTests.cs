using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Security;

public class SaslTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_reauthenticates_on_the_same_connection_before_its_session_expires()
    {
        await using var proxy = new AuthenticatingProxy(broker.Proxy.Broker!)
        {
            Mechanism = "PLAIN",
            SessionLifetime = TimeSpan.FromSeconds(2),
        };
        await using var client = new RaftLogClient(Options(proxy, Plain(AuthenticatingProxy.Password)));
        await client.ConnectAsync(Ct);

        await BrokerCluster.EventuallyAsync(() => proxy.Logins >= 3);
        await client.ConnectAsync(Ct);

        Assert.Equal(1, proxy.Connections);
    }

    [Fact]
    public async Task A_wrong_password_fails_at_once_with_advice_and_without_leaking_the_password()
    {
        const string Wrong = "secret but wrong";
        await using var proxy = new AuthenticatingProxy(broker.Proxy.Broker!) { Mechanism = "PLAIN" };
        var options = Options(proxy, Plain(Wrong)) with { CallTimeout = TimeSpan.FromHours(1) };
        await using var client = new RaftLogClient(options);
        await using var producer = client.CreateProducer<string, string>();
        await using var reader = client.CreateReader<string, string>("t");

        foreach (
            var call in (Func<Task>[])
                [
                    () => client.ConnectAsync(Ct),
                    () => client.Admin.CreateTopicAsync(new NewTopic("t"), ct: Ct),
                    () => client.Admin.DescribeTopicAsync("t", Ct),
                    () => producer.SendAsync("t", "k", "v", ct: Ct).AsTask(),
                    () => reader.ReadAsync(Position.Earliest, ct: Ct).FirstAsync(Ct).AsTask(),
                ]
        )
        {
            var failure = await Assert.ThrowsAsync<RaftLogException>(call);
            Assert.Equal(ErrorCode.SaslAuthenticationFailed, failure.ErrorCode);
            Assert.False(failure.IsRetriable);
            Assert.Contains("Check Sasl in the client's options", failure.Message, StringComparison.Ordinal);
            Assert.DoesNotContain(Wrong, failure.ToString(), StringComparison.Ordinal);
        }

        Assert.InRange(proxy.Refusals, 5, 10);
        Assert.DoesNotContain(Wrong, options.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_fail_at_once_when_the_password_is_no_longer_right()
    {
        await using var proxy = new AuthenticatingProxy(broker.Proxy.Broker!) { Mechanism = "OAUTHBEARER" };
        var token = AuthenticatingProxy.Token;
        await using var client = new RaftLogClient(Options(proxy, Bearer(_ => ValueTask.FromResult(token))));
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>(
            new() { DeliveryTimeout = TimeSpan.FromHours(1) }
        );

        token = "revoked";
        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            producer.SendAsync(topic, "k", "v", ct: Ct).AsTask()
        );
        token = AuthenticatingProxy.Token;

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, failure.ErrorCode);
        Assert.Contains("Renew the token if it has expired", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("revoked", failure.ToString(), StringComparison.Ordinal);
        Assert.Equal(0, (await producer.SendAsync(topic, "k", "v", ct: Ct)).Offset);
    }

    [Fact]
    public async Task An_unsupported_mechanism_error_lists_the_supported_mechanisms()
    {
        await using var proxy = new AuthenticatingProxy(broker.Proxy.Broker!) { Mechanism = "GSSAPI" };
        await using var client = new RaftLogClient(Options(proxy, Plain("p")));

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));

        Assert.Equal(ErrorCode.UnsupportedSaslMechanism, failure.ErrorCode);
        Assert.Contains(
            "The listener does not accept PLAIN. Enabled mechanisms: GSSAPI.",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Unexpected_and_missing_authentication_give_different_errors()
    {
        await using var open = broker.Connect(static o => o.Sasl = Plain("p"));
        await using var proxy = new AuthenticatingProxy(broker.Proxy.Broker!) { Mechanism = "PLAIN" };
        await using var anonymous = new RaftLogClient(proxy.Address);

        var tooMuch = await Assert.ThrowsAsync<RaftLogException>(() => open.ConnectAsync(Ct));
        var tooLittle = await Assert.ThrowsAsync<RaftLogException>(() => anonymous.ConnectAsync(Ct));

        Assert.Contains("This listener does not use SASL.", tooMuch.Message, StringComparison.Ordinal);
        Assert.Contains(
            "If the listener requires SASL authentication, set Sasl",
            tooLittle.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_hung_token_provider_is_limited_by_the_connect_timeout()
    {
        await using var proxy = new AuthenticatingProxy(broker.Proxy.Broker!) { Mechanism = "OAUTHBEARER" };
        var (clock, token) = (new FakeTimeProvider(), new TaskCompletionSource<string>());
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sasl = Bearer(_ =>
        {
            asked.TrySetResult();
            return new ValueTask<string>(token.Task);
        });
        await using var client = new RaftLogClient(
            Options(proxy, sasl) with
            {
                ConnectTimeout = TimeSpan.FromSeconds(1),
                TimeProvider = clock,
            }
        );

        var opening = client.Core.ProduceConnections.GetAsync(new BrokerAddress("localhost", proxy.Port), Ct);
        await asked.Task.WaitAsync(BrokerCluster.WaitTimeout, Ct);
        clock.Advance(client.Options.ConnectTimeout);
        var failure = await Assert.ThrowsAsync<CallFailedException>(() => opening);
        token.SetResult(AuthenticatingProxy.Token);
        await client.ConnectAsync(Ct);

        Assert.Equal("Sasl.TokenProvider returned no token within 1 s.", failure.Problem.Detail);
    }

    [Fact]
    public void A_secret_is_not_sent_without_encryption_unless_that_is_asked_for()
    {
        var options = new RaftLogClientOptions { Sasl = Plain("p") with { AllowUnencryptedSecrets = false } };

        var rejection = Assert.Throws<ArgumentException>(() => new RaftLogClient(options));
        Assert.Throws<ArgumentException>(() => new RaftLogClient(options with { Tls = new() { Enabled = false } }));

        Assert.Contains("set Tls, or set Sasl.AllowUnencryptedSecrets", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_without_credentials_are_refused_at_once()
    {
        Assert.Throws<ArgumentException>(static () =>
            new RaftLogClient(new RaftLogClientOptions { Sasl = new() { Username = "alice" } })
        );
        Assert.Throws<ArgumentException>(static () =>
            new RaftLogClient(new RaftLogClientOptions { Sasl = new() { Mechanism = SaslMechanism.OAuthBearer } })
        );
    }

    private static SaslOptions Plain(string password) =>
        new()
        {
            Mechanism = SaslMechanism.Plain,
            Username = AuthenticatingProxy.Username,
            Password = password,
            AllowUnencryptedSecrets = true,
        };

    private static SaslOptions Bearer(Func<CancellationToken, ValueTask<string>> provider) =>
        new()
        {
            Mechanism = SaslMechanism.OAuthBearer,
            TokenProvider = provider,
            Extensions = { ["tenant"] = "7" },
            AllowUnencryptedSecrets = true,
        };

    private static RaftLogClientOptions Options(AuthenticatingProxy proxy, SaslOptions sasl) =>
        new()
        {
            BootstrapServers = proxy.Address,
            Sasl = sasl,
            RetryBackoff = TimeSpan.FromMilliseconds(10),
        };
}

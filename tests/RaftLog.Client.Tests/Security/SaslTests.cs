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
    public async Task A_client_logs_in_and_again_before_its_session_ends_on_the_same_connection()
    {
        await using var door = new GuardedDoor(broker.Door.Broker!) { Mechanism = "PLAIN", SessionLifetime = TimeSpan.FromSeconds(2) };
        await using var client = new RaftLogClient(Options(door, Plain(GuardedDoor.Password)));
        await client.ConnectAsync(Ct);

        await TestCluster.EventuallyAsync(() => door.Logins >= 3);
        await client.ConnectAsync(Ct);

        Assert.Equal(1, door.Connections);
    }

    [Fact]
    public async Task A_wrong_password_is_an_error_at_once_that_says_what_to_do_and_keeps_the_secret()
    {
        const string Wrong = "secret but wrong";
        await using var door = new GuardedDoor(broker.Door.Broker!) { Mechanism = "PLAIN" };
        var options = Options(door, Plain(Wrong)) with { CallTimeout = TimeSpan.FromHours(1) };
        await using var client = new RaftLogClient(options);
        await using var producer = client.CreateProducer<string, string>();
        await using var reader = client.CreateReader<string, string>("t");

        foreach (var call in (Func<Task>[])[
            () => client.ConnectAsync(Ct),
            () => client.Admin.CreateTopicAsync(new NewTopic("t"), ct: Ct),
            () => client.Admin.DescribeTopicAsync("t", Ct),
            () => producer.SendAsync("t", "k", "v", ct: Ct).AsTask(),
            () => reader.ReadAsync(Position.Earliest, ct: Ct).FirstAsync(Ct).AsTask()])
        {
            var failure = await Assert.ThrowsAsync<RaftLogException>(call);
            Assert.Equal(ErrorCode.SaslAuthenticationFailed, failure.ErrorCode);
            Assert.False(failure.IsRetriable);
            Assert.Contains("Check Sasl in the client's options", failure.Message, StringComparison.Ordinal);
            Assert.DoesNotContain(Wrong, failure.ToString(), StringComparison.Ordinal);
        }

        Assert.InRange(door.Refusals, 5, 10);
        Assert.DoesNotContain(Wrong, options.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_fail_at_once_when_the_password_is_no_longer_right()
    {
        await using var door = new GuardedDoor(broker.Door.Broker!) { Mechanism = "OAUTHBEARER" };
        var token = GuardedDoor.Token;
        await using var client = new RaftLogClient(Options(door, Bearer(_ => ValueTask.FromResult(token))));
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>(new() { DeliveryTimeout = TimeSpan.FromHours(1) });

        token = "revoked";
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => producer.SendAsync(topic, "k", "v", ct: Ct).AsTask());
        token = GuardedDoor.Token;

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, failure.ErrorCode);
        Assert.DoesNotContain("revoked", failure.ToString(), StringComparison.Ordinal);
        Assert.Equal(0, (await producer.SendAsync(topic, "k", "v", ct: Ct)).Offset);
    }

    [Fact]
    public async Task A_mechanism_that_is_not_offered_is_answered_with_those_that_are()
    {
        await using var door = new GuardedDoor(broker.Door.Broker!) { Mechanism = "GSSAPI" };
        await using var client = new RaftLogClient(Options(door, Plain("p")));

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));

        Assert.Equal(ErrorCode.UnsupportedSaslMechanism, failure.ErrorCode);
        Assert.Contains("The listener does not accept PLAIN. Enabled mechanisms: GSSAPI.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_login_where_none_is_asked_for_and_none_where_one_is_are_told_apart()
    {
        await using var open = broker.Connect(static o => o.Sasl = Plain("p"));
        await using var door = new GuardedDoor(broker.Door.Broker!) { Mechanism = "PLAIN" };
        await using var anonymous = new RaftLogClient(door.Address);

        var tooMuch = await Assert.ThrowsAsync<RaftLogException>(() => open.ConnectAsync(Ct));
        var tooLittle = await Assert.ThrowsAsync<RaftLogException>(() => anonymous.ConnectAsync(Ct));

        Assert.Contains("This listener does not use SASL.", tooMuch.Message, StringComparison.Ordinal);
        Assert.Contains("If the listener requires SASL authentication, set Sasl", tooLittle.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_never_comes_is_waited_for_no_longer_than_a_connection()
    {
        await using var door = new GuardedDoor(broker.Door.Broker!) { Mechanism = "OAUTHBEARER" };
        var (clock, token) = (new FakeTimeProvider(), new TaskCompletionSource<string>());
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sasl = Bearer(_ =>
        {
            asked.TrySetResult();
            return new ValueTask<string>(token.Task);
        });
        await using var client = new RaftLogClient(Options(door, sasl) with { ConnectTimeout = TimeSpan.FromSeconds(1), TimeProvider = clock });

        var opening = client.ProduceConnections.GetAsync(new BrokerAddress("localhost", door.Port), Ct);
        await asked.Task.WaitAsync(TestCluster.Patience, Ct);
        clock.Advance(client.Options.ConnectTimeout);
        var failure = await Assert.ThrowsAsync<CallFailedException>(() => opening);
        token.SetResult(GuardedDoor.Token);
        await client.ConnectAsync(Ct);

        Assert.Equal("Sasl.TokenProvider returned no token within 1 s.", failure.Problem.Detail);
    }

    [Fact]
    public void A_secret_is_not_sent_without_encryption_unless_that_is_asked_for()
    {
        var options = new RaftLogClientOptions { Sasl = Plain("p") with { AllowUnencryptedSecrets = false } };

        var refusal = Assert.Throws<ArgumentException>(() => new RaftLogClient(options));
        Assert.Throws<ArgumentException>(() => new RaftLogClient(options with { Tls = new() { Enabled = false } }));

        Assert.Contains("set Tls, or set Sasl.AllowUnencryptedSecrets", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_without_credentials_are_refused_at_once()
    {
        Assert.Throws<ArgumentException>(static () => new RaftLogClient(new RaftLogClientOptions { Sasl = new() { Username = "alice" } }));
        Assert.Throws<ArgumentException>(static () => new RaftLogClient(new RaftLogClientOptions { Sasl = new() { Mechanism = SaslMechanism.OAuthBearer } }));
    }

    private static SaslOptions Plain(string password) => new()
    { Mechanism = SaslMechanism.Plain, Username = GuardedDoor.Username, Password = password, AllowUnencryptedSecrets = true };

    private static SaslOptions Bearer(Func<CancellationToken, ValueTask<string>> provider) =>
        new() { Mechanism = SaslMechanism.OAuthBearer, TokenProvider = provider, Extensions = { ["tenant"] = "7" }, AllowUnencryptedSecrets = true };

    private static RaftLogClientOptions Options(GuardedDoor door, SaslOptions sasl) =>
        new() { BootstrapServers = door.Address, Sasl = sasl, RetryBackoff = TimeSpan.FromMilliseconds(10) };
}

using System.Net;
using System.Text;
using RaftLog.Protocol;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using static RaftLog.Server.Tests.Security.AuthenticationHarness;

namespace RaftLog.Server.Tests.Security;

/// <summary>A connection's SASL state machine, with steps in and out of order.</summary>
public sealed class AuthenticationTests : IDisposable
{
    private readonly AuthenticationHarness _bench = new();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Only_authentication_requests_are_served_before_authentication()
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.NewLogin();

        Assert.NotNull(login.CheckRequest(ApiKey.Metadata));
        Assert.All([ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate], api =>
            Assert.Null(login.CheckRequest(api))
        );
        Assert.Equal(ClientIdentity.Anonymous, _bench.Client.Principal);
        await LogInAsync(login, "alice", "secret");

        Assert.Null(login.CheckRequest(ApiKey.Metadata));
        Assert.Equal("User:alice", _bench.Client.Principal);
    }

    [Theory]
    [InlineData("alice", "wrong")]
    [InlineData("nobody", "secret")]
    public async Task Wrong_credentials_get_the_same_response_for_any_user_and_end_authentication(
        string user,
        string password
    )
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.NewLogin();

        var response = await LogInAsync(login, user, password);

        Assert.Equal((ErrorCode.SaslAuthenticationFailed, true), (response.Error, response.Ends));
        Assert.Equal(
            "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256",
            response.Message
        );
        Assert.Empty(response.Token);
        Assert.All([ApiKey.Metadata, ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate], api =>
            Assert.NotNull(login.CheckRequest(api))
        );
        Assert.Equal(ClientIdentity.Anonymous, _bench.Client.Principal);
    }

    [Fact]
    public async Task A_token_before_the_mechanism_ends_authentication()
    {
        var login = _bench.NewLogin();

        var response = await SayAsync(login, "\0admin\0first-secret");

        Assert.Equal((ErrorCode.IllegalSaslState, true), (response.Error, response.Ends));
        Assert.False(login.IsAuthenticated);
    }

    [Fact]
    public void A_second_mechanism_before_any_token_ends_authentication()
    {
        var login = _bench.NewLogin();

        Assert.Equal((ErrorCode.None, false), login.SelectMechanism(Sha256, 1));
        Assert.Equal((ErrorCode.IllegalSaslState, true), login.SelectMechanism(Plain, 1));
        Assert.NotNull(login.CheckRequest(ApiKey.SaslAuthenticate));
    }

    [Theory]
    [InlineData("GSSAPI")]
    [InlineData("plain")]
    [InlineData("")]
    public void A_mechanism_that_is_not_offered_ends_authentication(string mechanism)
    {
        Assert.Equal((ErrorCode.UnsupportedSaslMechanism, true), _bench.NewLogin().SelectMechanism(mechanism, 1));
    }

    [Fact]
    public async Task Reauthenticating_a_session_that_never_expires_is_rejected_at_no_cost()
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.NewLogin();
        await LogInAsync(login, "alice", "secret");

        Assert.Equal((ErrorCode.IllegalSaslState, false), login.SelectMechanism(Sha256, 1));
        var token = await SayAsync(login, "n,,n=alice,r=abc");

        Assert.Equal((ErrorCode.IllegalSaslState, false), (token.Error, token.Ends));
        Assert.Null(login.CheckRequest(ApiKey.Metadata));
    }

    [Fact]
    public async Task An_expiring_session_reauthenticates_on_the_same_connection()
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.NewLogin(TimeSpan.FromMinutes(10));
        Assert.Equal(600_000, (await LogInAsync(login, "alice", "secret")).SessionLifetimeMs);

        _bench.Time.Advance(TimeSpan.FromMinutes(9));
        Assert.Equal((ErrorCode.None, false), login.SelectMechanism(Sha256, 1));
        Assert.Null(login.CheckRequest(ApiKey.Produce)); // sent before the client saw the reauthentication
        _bench.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.NotNull(login.CheckRequest(ApiKey.Produce));
    }

    [Fact]
    public async Task An_expired_session_can_still_reauthenticate()
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.NewLogin(TimeSpan.FromMinutes(10));
        await LogInAsync(login, "alice", "secret");
        _bench.Time.Advance(TimeSpan.FromMinutes(11));
        Assert.NotNull(login.CheckRequest(ApiKey.Produce));

        Assert.Equal(ErrorCode.None, (await LogInAsync(login, "alice", "secret")).Error);

        Assert.Null(login.CheckRequest(ApiKey.Produce));
    }

    [Fact]
    public async Task Password_changes_and_user_removals_apply_at_reauthentication()
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.NewLogin(TimeSpan.FromMinutes(10));
        var other = _bench.NewLogin(TimeSpan.FromMinutes(10));
        await LogInAsync(login, "alice", "secret");
        await LogInAsync(other, "alice", "secret");

        await _bench.SetAsync("alice", "changed");
        var withOld = await LogInAsync(login, "alice", "secret");
        await _bench.SetAsync("alice", null);
        var withoutUser = await LogInAsync(other, "alice", "changed");

        Assert.Equal(
            "Authentication failed during re-authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256",
            withOld.Message
        );
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, withoutUser.Error);
        Assert.NotNull(login.CheckRequest(ApiKey.Produce));
    }

    [Fact]
    public async Task Reauthentication_keeps_the_user_and_the_mechanism()
    {
        await _bench.SetAsync("alice", "secret");
        await _bench.SetAsync("bob", "secret");
        var login = _bench.NewLogin(TimeSpan.FromMinutes(10));
        var other = _bench.NewLogin(TimeSpan.FromMinutes(10));
        await LogInAsync(login, "alice", "secret");
        await LogInAsync(other, "alice", "secret");

        var asBob = await LogInAsync(login, "bob", "secret");
        Assert.Equal((ErrorCode.None, false), other.SelectMechanism(Plain, 1));
        var byPlain = await SayAsync(other, "\0alice\0secret");

        Assert.Equal("Cannot change principals during re-authentication from User.alice: User.bob", asBob.Message);
        Assert.Equal(
            "SASL mechanism 'PLAIN' requested by client is not supported for re-authentication of mechanism 'SCRAM-SHA-256'",
            byPlain.Message
        );
        Assert.All([asBob, byPlain], static response => Assert.True(response.Ends));
        Assert.Equal("User:alice", _bench.Client.Principal);
    }

    [Fact]
    public async Task Failed_attempts_increase_the_delay_even_for_correct_passwords()
    {
        await _bench.SetAsync("alice", "secret");
        for (var i = 0; i < AuthenticationBackoff.FreeFailures; i++)
            await LogInAsync(_bench.NewLogin(), "alice", "wrong");

        var login = _bench.NewLogin();
        login.SelectMechanism(Plain, 1);
        var right = SayAsync(login, "\0alice\0secret");

        Assert.False(right.IsCompleted);
        Assert.False(login.IsAuthenticated);
        _bench.Time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(ErrorCode.None, (await right).Error);

        _bench.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(ErrorCode.None, (await LogInAsync(_bench.NewLogin(), "alice", "secret")).Error);
    }

    [Fact]
    public async Task A_disconnect_before_the_password_check_is_not_a_failed_attempt()
    {
        await _bench.SetAsync("alice", "secret");
        _bench.ClientGone = new CancellationToken(canceled: true);
        var login = _bench.NewLogin();
        login.SelectMechanism(Plain, 1);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => SayAsync(login, "\0alice\0wrong"));

        Assert.False(login.IsAuthenticated);
        Assert.False(_bench.Log.HasMessage("Authentication failed"));
    }

    [Fact]
    public async Task Connections_from_an_address_with_failed_attempts_are_delayed_concurrently()
    {
        await _bench.SetAsync("alice", "secret");
        for (var i = 0; i < AuthenticationBackoff.FreeFailures; i++)
            await LogInAsync(_bench.NewLogin(), "alice", "wrong");

        Task<SaslTokenResponse>[] waiting =
        [
            .. Enumerable.Range(0, 5).Select(_ => LogInAsync(_bench.NewLogin(), "alice", "secret")),
        ];
        Assert.All(waiting, static login => Assert.False(login.IsCompleted));
        _bench.Time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.All(await Task.WhenAll(waiting), static response => Assert.Equal(ErrorCode.None, response.Error));
    }

    [Fact]
    public async Task The_log_names_users_that_exist_and_nothing_else_that_was_sent()
    {
        await _bench.SetAsync("alice", "secret");

        await LogInAsync(_bench.NewLogin(), "alice", "wrong-word");
        await LogInAsync(_bench.NewLogin(), "my-password", "x");
        var login = _bench.NewLogin();
        login.SelectMechanism(Plain, 1);
        await SayAsync(login, "\0my-password\0other-word");

        Assert.True(
            _bench.Log.HasMessage(
                "Authentication failed for 127.0.0.1:40000 as 'alice' on listener external: wrong user or password."
            )
        );
        Assert.True(
            _bench.Log.HasMessage(
                "Authentication failed for 127.0.0.1:40000 on listener external: wrong user or password."
            )
        );
        Assert.False(_bench.Log.HasMessage("my-password"));
        Assert.False(_bench.Log.HasMessage("word'"));
        Assert.False(_bench.Log.HasMessage("other-word"));
    }

    [Fact]
    public async Task Log_lines_about_an_unauthenticated_client_count_as_repeats_for_any_client_id()
    {
        await _bench.SetAsync("alice", "secret");
        var login = _bench.Client.Sasl = _bench.NewLogin();
        _bench.Client.RecordClientId("orders-1");
        _bench.Client.Software = ("apache-kafka-java", "3.9.0");

        Assert.Equal("127.0.0.1", _bench.Client.RepeatName);
        await LogInAsync(login, "alice", "secret");

        Assert.Equal("127.0.0.1 orders- apache-kafka-java 3.9.0", _bench.Client.RepeatName);
    }

    [Fact]
    public void Log_lines_about_versions_that_are_not_supported_count_as_repeated_whatever_the_number() =>
        Assert.Equal(
            ProtocolViolation.Version(ApiKey.SaslHandshake, 98).RepeatName,
            ProtocolViolation.Version(ApiKey.SaslHandshake, 99).RepeatName
        );

    [Fact]
    public async Task Arbitrary_client_input_gets_a_response()
    {
        var random = new Random(1);
        string[] starts = ["", "n,,", "n,,n=admin,r=", "\0admin\0", "y,a=", "c=biws,r="];
        for (var i = 0; i < 300; i++)
        {
            // Each attempt uses its own address, to avoid the per-address failure backoff.
            var login = _bench.NewLogin(from: new IPAddress([10, 0, (byte)(i >> 8), (byte)i]));
            login.SelectMechanism(i % 3 == 0 ? Plain : Sha512, (short)(i % 2));
            for (var step = 0; step < 2; step++)
            {
                var noise = new byte[random.Next(30)];
                random.NextBytes(noise);
                var response = await login.AuthenticateAsync([
                    .. Encoding.UTF8.GetBytes(starts[random.Next(starts.Length)]),
                    .. noise,
                ]);
                Assert.True(
                    response.Error is ErrorCode.None or ErrorCode.SaslAuthenticationFailed or ErrorCode.IllegalSaslState
                );
            }

            Assert.False(login.IsAuthenticated);
        }
    }
}

using System.Security.Cryptography;
using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Security.Authentication;
using RaftLog.Simulation.Wire;
using static RaftLog.Server.Tests.Security.AuthenticationHarness;

namespace RaftLog.Server.Tests.Security;

/// <summary>The PLAIN and SCRAM mechanisms.</summary>
public sealed class MechanismTests : IDisposable
{
    private readonly AuthenticationHarness _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("alice", ErrorCode.None)]
    [InlineData("admin", ErrorCode.SaslAuthenticationFailed)]
    public async Task The_configured_administrator_fails_a_running_SCRAM_exchange_only_if_the_new_user_replaces_it(
        string newUser,
        ErrorCode expected
    )
    {
        var login = _bench.NewLogin();
        login.SelectMechanism(AuthenticationHarness.Sha256, 1);
        var client = new ScramClient(HashAlgorithmName.SHA256, "admin", "first-secret");
        var challenge = await AuthenticationHarness.SayAsync(login, client.First);

        await _bench.SetAsync(newUser, "another-secret", iterations: 8192);
        var end = await AuthenticationHarness.SayAsync(login, client.Final(Encoding.UTF8.GetString(challenge.Token)));

        Assert.Equal(expected, end.Error);
    }

    [Fact]
    public async Task SCRAM_matches_the_example_of_RFC_7677()
    {
        await _bench.SetAsync("user", "pencil", salt: Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ=="));
        var exchange = new ScramExchange(
            _bench.Services.Users,
            ScramMechanism.Sha256,
            "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
        );

        var challenge = await exchange.NextAsync("n,,n=user,r=rOprNGfwEbeRWgbNEkqO"u8.ToArray());
        var end = await exchange.NextAsync(
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="u8.ToArray()
        );

        Assert.Equal(
            "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",
            Encoding.UTF8.GetString(challenge.Token)
        );
        Assert.Equal("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", Encoding.UTF8.GetString(end.Token));
        Assert.Equal("user", end.User);
    }

    [Fact]
    public async Task An_oversized_nonce_is_rejected()
    {
        await _bench.SetAsync("alice", "secret");
        var longest = new ScramClient(HashAlgorithmName.SHA256, "alice", "secret", new string('n', 4000));
        var tooLong = new ScramClient(HashAlgorithmName.SHA256, "alice", "secret", new string('n', 5000));

        Assert.Null((await NewExchange().NextAsync(Encoding.UTF8.GetBytes(longest.First))).Failure);
        Assert.Equal(
            "malformed SCRAM message",
            (await NewExchange().NextAsync(Encoding.UTF8.GetBytes(tooLong.First))).Failure?.Reason
        );

        ScramExchange NewExchange() => new(_bench.Services.Users, ScramMechanism.Sha256);
    }

    [Theory]
    [InlineData(ScramMechanism.Sha256, "alice")]
    [InlineData(ScramMechanism.Sha512, "a=b,c=2C")]
    [InlineData(ScramMechanism.Sha512, "Zoë")]
    public async Task SCRAM_authenticates_both_sides(ScramMechanism mechanism, string user)
    {
        await _bench.SetAsync(user, "sécret", mechanism, iterations: 8192);
        var client = new ScramClient(
            mechanism == ScramMechanism.Sha512 ? HashAlgorithmName.SHA512 : HashAlgorithmName.SHA256,
            user,
            "sécret"
        );

        var (end, _) = await ExchangeAsync(client, mechanism);

        Assert.Equal(user, end.User);
        Assert.Equal(client.ExpectedSignature(), Encoding.UTF8.GetString(end.Token));
    }

    [Fact]
    public async Task The_nonce_of_old_librdkafka_passes_and_no_other()
    {
        await _bench.SetAsync("alice", "secret");
        Func<string, string, string>[] wrong =
        [
            static (own, _) => own,
            static (own, whole) => whole[own.Length..],
            static (own, whole) => own + own + whole,
            static (_, whole) => whole + "x",
            static (_, whole) => whole[..^1],
            static (_, _) => "",
        ];

        Assert.Equal(
            "alice",
            (await ExchangeAsync(NewClient(), ScramMechanism.Sha256, static (own, whole) => own + whole)).End.User
        );
        foreach (var nonce in wrong)
            Assert.NotNull((await ExchangeAsync(NewClient(), ScramMechanism.Sha256, nonce)).End.Failure);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("changed")]
    public async Task A_user_who_is_removed_or_changed_after_the_challenge_does_not_get_in(string? password)
    {
        await _bench.SetAsync("alice", "secret");
        var client = NewClient();
        var exchange = new ScramExchange(_bench.Services.Users, ScramMechanism.Sha256);
        var challenge = await exchange.NextAsync(Encoding.UTF8.GetBytes(client.First));

        await _bench.SetAsync("alice", password);
        var end = await exchange.NextAsync(
            Encoding.UTF8.GetBytes(client.Final(Encoding.UTF8.GetString(challenge.Token)))
        );

        Assert.NotNull(end.Failure);
        Assert.Null(end.User);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n,,n=alice")]
    [InlineData("n,,n=,r=abc")]
    [InlineData("n,,n=alice,r=")]
    [InlineData("n,,m=ext,n=alice,r=abc")]
    [InlineData("n,,n=al=ice,r=abc")]
    [InlineData("p=tls-unique,,n=alice,r=abc")]
    [InlineData("n,a=bob,n=alice,r=abc")]
    [InlineData("\0alice\0secret")]
    public async Task A_malformed_first_message_fails(string message)
    {
        var exchange = new ScramExchange(_bench.Services.Users, ScramMechanism.Sha256);

        Assert.NotNull((await exchange.NextAsync(Encoding.UTF8.GetBytes(message))).Failure);
    }

    [Fact]
    public async Task Unknown_users_get_a_stable_challenge_like_known_users()
    {
        await _bench.SetAsync("alice", "secret", salt: "1x9k2m3n4b5v6c7x8z9a0s1d2f"u8.ToArray(), iterations: 8192);

        var challenges = new List<string[]>();
        foreach (var user in (string[])["eve", "eve", "mallory", "admin"])
        {
            var exchange = new ScramExchange(_bench.Services.Users, ScramMechanism.Sha256);
            challenges.Add(
                Encoding
                    .UTF8.GetString((await exchange.NextAsync(Encoding.UTF8.GetBytes($"n,,n={user},r=abc"))).Token)
                    .Split(',')
            );
        }

        Assert.Equal(challenges[0][1], challenges[1][1]);
        Assert.Equal(3, challenges.Select(static parts => parts[1]).Distinct().Count());
        Assert.All(challenges, static parts => Assert.Equal("i=8192", parts[2]));
        Assert.All(challenges, static parts =>
            Assert.Matches("^[0-9a-z]{20,26}$", Encoding.ASCII.GetString(Convert.FromBase64String(parts[1][2..])))
        );
    }

    [Theory]
    [InlineData(ScramMechanism.Sha256, 4096)]
    [InlineData(ScramMechanism.Sha512, 8192)]
    public async Task Unknown_users_get_the_iteration_count_of_known_users_of_the_same_mechanism(
        ScramMechanism mechanism,
        int expected
    )
    {
        await _bench.SetAsync("alice", "secret", ScramMechanism.Sha256, iterations: 4096);
        await _bench.SetAsync("bob", "secret", ScramMechanism.Sha512, iterations: 8192);

        Assert.Equal(expected, _bench.Services.Users.Find("eve", mechanism).Credential.Iterations);
    }

    [Fact]
    public void Salts_of_unknown_users_match_on_every_broker_and_are_not_derived_from_the_cluster_id()
    {
        var node = Guid.NewGuid();
        using var one = new AuthenticationHarness(node);
        using var same = new AuthenticationHarness(node);
        using var other = new AuthenticationHarness();

        Assert.Equal(SaltIn(one), SaltIn(same));
        Assert.NotEqual(SaltIn(one), SaltIn(other)); // clusters of the same id

        static byte[] SaltIn(AuthenticationHarness bench) =>
            [.. bench.Services.Users.Find("eve", ScramMechanism.Sha256).Credential.Salt];
    }

    [Theory]
    [InlineData(32)]
    [InlineData(64)]
    public async Task Salts_of_unknown_users_are_binary_where_those_of_most_users_are(int length)
    {
        await _bench.SetAsync("alice", "secret", salt: [.. Enumerable.Repeat((byte)0xA0, length)]);
        await _bench.SetAsync("bob", "secret", salt: [.. Enumerable.Repeat((byte)0xB0, length)]);
        await _bench.SetAsync("carol", "secret", salt: "1x9k2m3n4b5v6c7x8z9a0s1d2f"u8.ToArray());

        var salt = _bench.Services.Users.Find("eve", ScramMechanism.Sha256).Credential.Salt;

        Assert.Equal(length, salt.Length);
        Assert.Contains(salt, static b => b > 0x7F);
    }

    [Theory]
    [InlineData("\0alice\0secret", null)]
    [InlineData("alice\0alice\0secret", null)]
    [InlineData("\0bob\0secret", null)]
    [InlineData("\0alice\0Secret", "Authentication failed: Invalid username or password")]
    [InlineData("\0eve\0secret", "Authentication failed: Invalid username or password")]
    [InlineData("\0\0secret", "Authentication failed: username not specified")]
    [InlineData("\0alice\0", "Authentication failed: password not specified")]
    [InlineData(
        "bob\0alice\0secret",
        "Authentication failed: Client requested an authorization id that is different from username"
    )]
    [InlineData("alice\0secret", "Invalid SASL/PLAIN response: expected 3 tokens")]
    [InlineData("\0alice\0sec\0ret", "Invalid SASL/PLAIN response: expected 3 tokens")]
    [InlineData("", "Invalid SASL/PLAIN response: expected 3 tokens")]
    public async Task Plain_checks_a_password_against_the_credential_that_a_user_has(string token, string? problem)
    {
        await _bench.SetAsync("alice", "secret", ScramMechanism.Sha256);
        await _bench.SetAsync("bob", "secret", ScramMechanism.Sha512);
        var login = _bench.NewLogin();
        login.SelectMechanism(Plain, 1);

        var response = await SayAsync(login, token);

        Assert.Equal(
            (problem is null ? ErrorCode.None : ErrorCode.SaslAuthenticationFailed, problem),
            (response.Error, response.Message)
        );
        Assert.Equal(problem is null, login.IsAuthenticated);
    }

    [Theory]
    [InlineData("new", ErrorCode.None)]
    [InlineData("old", ErrorCode.SaslAuthenticationFailed)]
    public async Task A_password_replaced_for_sha_512_is_rejected_by_plain(string password, ErrorCode expected)
    {
        await _bench.SetAsync("alice", "old", ScramMechanism.Sha256);
        await _bench.SetAsync("alice", "old", ScramMechanism.Sha512);
        await _bench.SetAsync("alice", "new", ScramMechanism.Sha512);
        var login = _bench.NewLogin();
        login.SelectMechanism(Plain, 1);

        Assert.Equal(expected, (await SayAsync(login, $"\0alice\0{password}")).Error);
    }

    [Fact]
    public async Task The_configured_administrator_gives_way_to_a_user_of_that_name()
    {
        Assert.Equal(ErrorCode.None, (await LogInAsync(_bench.NewLogin(), "admin", "first-secret")).Error);

        // Sets a password only for SHA-512. The initial password must stop working for the other mechanism too.
        await _bench.SetAsync("admin", "changed", ScramMechanism.Sha512);

        Assert.Equal(
            ErrorCode.SaslAuthenticationFailed,
            (await LogInAsync(_bench.NewLogin(), "admin", "first-secret")).Error
        );
        var login = _bench.NewLogin();
        login.SelectMechanism(Plain, 1);
        Assert.Equal(ErrorCode.None, (await SayAsync(login, "\0admin\0changed")).Error);
    }

    private static ScramClient NewClient() => new(HashAlgorithmName.SHA256, "alice", "secret");

    private async Task<(SaslStep End, SaslStep Challenge)> ExchangeAsync(
        ScramClient client,
        ScramMechanism mechanism,
        Func<string, string, string>? nonce = null
    )
    {
        var exchange = new ScramExchange(_bench.Services.Users, mechanism);
        var challenge = await exchange.NextAsync(Encoding.UTF8.GetBytes(client.First));
        return (
            await exchange.NextAsync(
                Encoding.UTF8.GetBytes(client.Final(Encoding.UTF8.GetString(challenge.Token), nonce))
            ),
            challenge
        );
    }
}

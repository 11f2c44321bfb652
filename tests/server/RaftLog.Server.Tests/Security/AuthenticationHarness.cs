using System.Collections.Immutable;
using System.Net;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Simulation.Wire;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security;

/// <summary>Runs SASL exchanges without connections, with test users and a fake clock.</summary>
internal sealed class AuthenticationHarness : IDisposable
{
    internal const string Sha256 = SaslMechanisms.ScramSha256;
    internal const string Sha512 = SaslMechanisms.ScramSha512;
    internal const string Plain = SaslMechanisms.Plain;

    private readonly TestClusterMetadata _cluster;

    /// <param name="nodeUuid">The UUID of the cluster's first broker; null for a unique UUID.</param>
    /// <param name="administrator">The configured administrator; null for one with a fixed password.</param>
    internal AuthenticationHarness(Guid? nodeUuid = null, Administrator? administrator = null)
    {
        _cluster = new TestClusterMetadata(nodeUuid ?? Guid.NewGuid(), StaticConfigs.Empty, static (_, _) => { });
        Services = new AuthenticationServices(
            new UserDirectory(() => _cluster.Image, administrator ?? new("admin", "first-secret")),
            Time,
            Log.CreateLogger("logins")
        );
    }

    internal FakeTimeProvider Time { get; } = new();

    internal RecordedLog Log { get; } = new();

    internal AuthenticationServices Services { get; }

    internal ClientIdentity Client { get; } = new("external", new IPEndPoint(IPAddress.Loopback, 40_000));

    /// <summary>Signals a client disconnect to authenticators created after this is set.</summary>
    internal CancellationToken ClientGone { get; set; }

    public void Dispose() => Log.Dispose();

    internal SaslAuthenticator NewLogin(TimeSpan? sessionLifetime = null, IPAddress? from = null) =>
        new(
            Services,
            new SaslListenerSettings([Plain, Sha256, Sha512], sessionLifetime),
            from is null ? Client : new ClientIdentity("external", new IPEndPoint(from, 40_000)),
            ClientGone
        );

    /// <summary>Sets a user's password for one mechanism; null deletes it.</summary>
    internal async Task SetAsync(
        string user,
        string? password,
        ScramMechanism mechanism = ScramMechanism.Sha256,
        byte[]? salt = null,
        int iterations = 4096
    )
    {
        ImmutableArray<byte> salted = [.. salt ?? "some salt"u8.ToArray()];
        var credential = password is null
            ? null
            : ScramKeys.OfPassword(mechanism, Encoding.UTF8.GetBytes(password), salted, iterations);
        var results = await _cluster.DecideAsync(
            machine => machine.DecideAlterScramCredentials([new(user, mechanism, credential)]),
            TestContext.Current.CancellationToken
        );
        Assert.Equal(ErrorCode.None, Assert.Single(results).Error);
    }

    internal static Task<SaslTokenResponse> SayAsync(SaslAuthenticator login, string token) =>
        login.AuthenticateAsync(Encoding.UTF8.GetBytes(token));

    /// <summary>Runs a complete SCRAM-SHA-256 exchange, including the handshake.</summary>
    internal static async Task<SaslTokenResponse> LogInAsync(SaslAuthenticator login, string user, string password)
    {
        Assert.Equal((ErrorCode.None, false), login.SelectMechanism(Sha256, 1));
        var client = new ScramClient(System.Security.Cryptography.HashAlgorithmName.SHA256, user, password);
        var challenge = await SayAsync(login, client.First);
        return challenge.Error == ErrorCode.None
            ? await SayAsync(login, client.Final(Encoding.UTF8.GetString(challenge.Token)))
            : challenge;
    }
}

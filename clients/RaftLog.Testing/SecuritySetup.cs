using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Testing;

/// <summary>
/// The users and ACLs of <see cref="EmbeddedBrokerOptions"/>: the broker options that they need, and their records in
/// the metadata.
/// </summary>
internal sealed class SecuritySetup
{
    /// <summary>
    /// A placeholder, because the broker requires a super user. No client has a password for this user.
    /// </summary>
    private const string UnusedSuperUser = "raftlog-testing";
    private const int SaltBytes = 16;

    private readonly ImmutableArray<ScramAlteration> _credentials;
    private readonly ImmutableArray<StandardAcl> _acls;

    /// <exception cref="ArgumentException">
    /// A user has no password, or there are ACLs and clients do not authenticate.
    /// </exception>
    internal SecuritySetup(EmbeddedBrokerOptions options)
    {
        if (
            HasAuthorizer(options)
            && options.Users.Count == 0
            && options.Tls is null or { ClientAuth: TlsClientAuth.None }
        )
            throw new ArgumentException(
                "Acls and SuperUsers need clients that authenticate. Add Users, or set Tls.ClientAuth.",
                nameof(options)
            );
        foreach (var (user, password) in options.Users)
        {
            if (user.Length == 0 || string.IsNullOrEmpty(password))
                throw new ArgumentException(
                    $"Users['{user}'] has an empty name or password. SASL needs both.",
                    nameof(options)
                );
        }

        _credentials =
        [
            .. options.Users.SelectMany(static user =>
                (ScramAlteration[])
                    [
                        CredentialOf(user.Key, user.Value, ScramMechanism.Sha256),
                        CredentialOf(user.Key, user.Value, ScramMechanism.Sha512),
                    ]
            ),
        ];
        _acls =
        [
            .. options.Acls.Select(static a => new StandardAcl(
                a.Principal,
                a.Resource,
                a.Pattern,
                a.Name,
                a.Host,
                a.Operation,
                a.Permission
            )),
        ];
    }

    internal bool IsEmpty => _credentials.IsEmpty && _acls.IsEmpty;

    /// <summary>Enables SASL and the authorizer if the options need them.</summary>
    internal static void Configure(EmbeddedBrokerOptions options, BrokerOptions broker)
    {
        if (options.Users.Count > 0)
        {
            var listener = broker.Listeners[0];
            listener.Security = options.Tls is null ? ListenerSecurity.SaslPlaintext : ListenerSecurity.SaslTls;
            listener.Sasl.Mechanisms =
            [
                ListenerSaslMechanism.Plain,
                ListenerSaslMechanism.ScramSha256,
                ListenerSaslMechanism.ScramSha512,
            ];
        }

        if (!HasAuthorizer(options))
            return;
        broker.Security.Authorizer = AuthorizerKind.Acl;
        broker.Security.SuperUsers = options.SuperUsers.Count > 0 ? [.. options.SuperUsers] : [UnusedSuperUser];
    }

    /// <summary>Writes the users and ACLs on the controller. Idempotent.</summary>
    /// <exception cref="ArgumentException">The controller rejected a user or ACL.</exception>
    internal async Task WriteAsync(IClusterMetadata metadata, CancellationToken cancellationToken)
    {
        if (IsEmpty)
            return;
        var users = await metadata
            .DecideAsync(machine => machine.DecideAlterScramCredentials(_credentials), cancellationToken)
            .ConfigureAwait(false);
        if (users.FirstOrDefault(static r => r.Error != ErrorCode.None) is { } user)
            throw new ArgumentException(
                $"User '{user.User}' cannot be created: {user.Message ?? user.Error.DefaultMessage()}"
            );
        var acls = await metadata
            .DecideAsync(machine => machine.DecideCreateAcls(_acls), cancellationToken)
            .ConfigureAwait(false);
        for (var i = 0; i < acls.Length; i++)
        {
            if (acls[i].Error != ErrorCode.None)
                throw new ArgumentException(
                    $"Acls[{i}] cannot be created: {acls[i].Message ?? acls[i].Error.DefaultMessage()}"
                );
        }
    }

    /// <summary>
    /// Returns true if the metadata has all users and ACLs. Compares SCRAM salts, so that an old credential in a reused
    /// data directory does not count.
    /// </summary>
    internal bool IsIn(MetadataImage image) =>
        _acls.All(image.Acls.Contains)
        && _credentials.All(c =>
            // Credential is not null: only deletions lack one, and this list has no deletions.
            image.Users.GetValueOrDefault(c.User)?.Find(c.Mechanism)
                is { } stored
            && stored.Salt.SequenceEqual(c.Credential!.Salt)
        );

    private static bool HasAuthorizer(EmbeddedBrokerOptions options) =>
        options.Acls.Count > 0 || options.SuperUsers.Count > 0;

    private static ScramAlteration CredentialOf(string user, string password, ScramMechanism mechanism) =>
        new(
            user,
            mechanism,
            ScramKeys.OfPassword(
                mechanism,
                Encoding.UTF8.GetBytes(password),
                [.. RandomNumberGenerator.GetBytes(SaltBytes)],
                ScramCredential.IterationsMin
            )
        );
}

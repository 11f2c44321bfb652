using System.Collections.Immutable;
using System.Text;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// Looks up the credentials of users in the metadata, and of the configured administrator unless the metadata has a
/// user with that name. Unknown users get a fake credential (a decoy), so that their authentication takes the same
/// steps and time. Thread-safe.
/// </summary>
/// <param name="metadata">Returns the current metadata; called for each lookup.</param>
/// <param name="administrator">The configured administrator; null if there is none.</param>
internal sealed class UserDirectory(Func<MetadataImage> metadata, Administrator? administrator = null)
{
    private readonly Lock _lock = new();
    private CredentialSnapshot? _known;

    internal PasswordVerifier Passwords { get; } = new();

    /// <summary>Returns the credential to check, and whether it is real or a decoy.</summary>
    internal (ScramCredential Credential, bool IsReal) Find(string name, ScramMechanism mechanism) =>
        Current().Find(name, mechanism);

    /// <summary>
    /// The credential for verifying a SCRAM proof that the client computed from the salt and iterations of
    /// <paramref name="challenged"/>.
    /// </summary>
    internal (ScramCredential Credential, bool IsReal) FindForProof(
        string name,
        ScramMechanism mechanism,
        ScramCredential challenged
    )
    {
        var known = Current();
        var found = known.Find(name, mechanism);

        // The configured administrator's salt and iteration count come from the decoy settings, which may have changed
        // since the challenge. The challenged credential is then derived again.
        var hasChanged =
            found.Credential.Iterations != challenged.Iterations
            || !found.Credential.Salt.SequenceEqual(challenged.Salt);
        return hasChanged && name == administrator?.Name && !known.Users.ContainsKey(name)
            ? (
                ScramKeys.OfPassword(
                    mechanism,
                    Encoding.UTF8.GetBytes(administrator.Password),
                    challenged.Salt,
                    challenged.Iterations
                ),
                true
            )
            : found;
    }

    /// <summary>
    /// Returns the single credential to check a PLAIN password against. If both SCRAM credentials were accepted, an old
    /// password would stay valid after it was changed for only one mechanism.
    /// </summary>
    internal (ScramMechanism Mechanism, ScramCredential Credential, bool IsReal) FindForPassword(string name)
    {
        var known = Current();
        var mechanism =
            !known.Users.TryGetValue(name, out var user) ? known.Decoys.PasswordMechanism
            : user.Sha512 is null ? ScramMechanism.Sha256
            : ScramMechanism.Sha512;
        var (credential, isReal) = known.Find(name, mechanism);
        return (mechanism, credential, isReal);
    }

    private CredentialSnapshot Current()
    {
        var (image, password) = (metadata(), administrator?.Password);
        lock (_lock)
        {
            if (
                _known is { } known
                && ReferenceEquals(known.Users, image.Users)
                && ReferenceEquals(known.Brokers, image.Brokers)
                && known.Password == password
            )
                return known;

            // The administrator's credentials use the decoys' parameters and take milliseconds to derive, so reuse the
            // credentials if possible.
            var decoys = Decoys.Of(image);
            var first =
                _known is not null && (_known.Decoys, _known.Password) == (decoys, password)
                    ? _known.Administrator
                    : CredentialsOf(password, decoys);
            return _known = new CredentialSnapshot(image.Users, image.Brokers, decoys, first, password);
        }
    }

    private UserImage? CredentialsOf(string? password, Decoys decoys)
    {
        if (administrator?.Name is not { } name || password is null)
            return null;
        return new UserImage(name)
        {
            Sha256 = Credential(ScramMechanism.Sha256),
            Sha512 = Credential(ScramMechanism.Sha512),
        };

        ScramCredential Credential(ScramMechanism mechanism) =>
            ScramKeys.OfPassword(
                mechanism,
                Encoding.UTF8.GetBytes(password),
                decoys.SaltOf(name, mechanism),
                decoys.IterationsOf(mechanism)
            );
    }

    /// <summary>State derived from the metadata, cached until its users, its brokers or the password change.</summary>
    private sealed record CredentialSnapshot(
        ImmutableSortedDictionary<string, UserImage> Users,
        ImmutableSortedDictionary<int, BrokerImage> Brokers,
        Decoys Decoys,
        UserImage? Administrator,
        string? Password
    )
    {
        internal (ScramCredential Credential, bool IsReal) Find(string name, ScramMechanism mechanism)
        {
            var user =
                Users.TryGetValue(name, out var known) ? known
                : name == Administrator?.Name ? Administrator
                : null;
            var decoy = Decoys.CredentialOf(name, mechanism);
            return user?.Find(mechanism) is { } credential ? (credential, true) : (decoy, false);
        }
    }
}

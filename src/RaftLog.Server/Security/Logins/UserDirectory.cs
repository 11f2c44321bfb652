using System.Collections.Immutable;
using System.Text;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Security.Logins;

/// <summary>
/// Who can log in: the users in the metadata, and the administrator of the configuration until the metadata have a user of that name. Everybody else
/// gets a decoy, so that a login of theirs takes the same steps and the same time. Any thread.
/// </summary>
/// <param name="metadata">The metadata as they are; asked for each login.</param>
/// <param name="administrator">The name and password of the configuration; null without one.</param>
internal sealed class UserDirectory(Func<MetadataImage> metadata, (string Name, string Password)? administrator = null)
{
    private readonly Lock _lock = new();
    private Known? _known;

    /// <summary>What a login is checked against, and whether it can succeed.</summary>
    internal (ScramCredential Credential, bool IsReal) Find(string name, ScramMechanism mechanism) => Current().Find(name, mechanism);

    /// <summary>The credential for verifying a SCRAM proof that the client computed from the salt and iterations of <paramref name="challenged"/>.</summary>
    internal (ScramCredential Credential, bool IsReal) FindForProof(string name, ScramMechanism mechanism, ScramCredential challenged)
    {
        var known = Current();
        var found = known.Find(name, mechanism);

        // The configured administrator's salt and iterations follow the decoys, which may have changed since the challenge. The password has not.
        var hasChanged = found.Credential.Iterations != challenged.Iterations || !found.Credential.Salt.SequenceEqual(challenged.Salt);
        return hasChanged && administrator is var (configured, password) && name == configured && !known.Users.ContainsKey(name)
            ? (ScramKeys.OfPassword(mechanism, Encoding.UTF8.GetBytes(password), challenged.Salt, challenged.Iterations), true)
            : found;
    }

    /// <summary>
    /// What a password itself is checked against. It is never more than one credential: if the other one counted as well, a password that was replaced
    /// in one of them would stay valid.
    /// </summary>
    internal (ScramMechanism Mechanism, ScramCredential Credential, bool IsReal) FindForPassword(string name)
    {
        var known = Current();
        var mechanism = !known.Users.TryGetValue(name, out var user) ? known.Decoys.PasswordMechanism
            : user.Sha512 is null ? ScramMechanism.Sha256
            : ScramMechanism.Sha512;
        var (credential, isReal) = known.Find(name, mechanism);
        return (mechanism, credential, isReal);
    }

    private Known Current()
    {
        var image = metadata();
        lock (_lock)
        {
            if (_known is { } known && ReferenceEquals(known.Users, image.Users) && ReferenceEquals(known.Brokers, image.Brokers)) return known;

            // The administrator's credentials look like the decoys, and take milliseconds to make.
            var decoys = Decoys.Of(image);
            var first = _known is not null && _known.Decoys == decoys ? _known.Administrator : Administrator(decoys);
            return _known = new Known(image.Users, image.Brokers, decoys, first);
        }
    }

    private UserImage? Administrator(Decoys decoys)
    {
        if (administrator is not var (name, password)) return null;
        return new UserImage(name) { Sha256 = Credential(ScramMechanism.Sha256), Sha512 = Credential(ScramMechanism.Sha512) };

        ScramCredential Credential(ScramMechanism mechanism) => ScramKeys.OfPassword(
            mechanism, Encoding.UTF8.GetBytes(password), decoys.SaltOf(name, mechanism), decoys.IterationsOf(mechanism));
    }

    /// <summary>What follows from the metadata, for as long as the users and brokers in them are the same.</summary>
    private sealed record Known(
        ImmutableSortedDictionary<string, UserImage> Users, ImmutableSortedDictionary<int, BrokerImage> Brokers, Decoys Decoys, UserImage? Administrator)
    {
        internal (ScramCredential Credential, bool IsReal) Find(string name, ScramMechanism mechanism)
        {
            var user = Users.TryGetValue(name, out var known) ? known : name == Administrator?.Name ? Administrator : null;
            var decoy = Decoys.CredentialOf(name, mechanism);
            return user?.Find(mechanism) is { } credential ? (credential, true) : (decoy, false);
        }
    }
}

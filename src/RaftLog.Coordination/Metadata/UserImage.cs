namespace RaftLog.Coordination.Metadata;

/// <summary>A user with at least one SCRAM credential. Immutable.</summary>
/// <param name="Name">The name, without a type: the principal is <c>User:name</c>.</param>
public sealed record UserImage(string Name)
{
    /// <summary>The SCRAM-SHA-256 credential, or null.</summary>
    public ScramCredential? Sha256 { get; init; }

    /// <summary>The SCRAM-SHA-512 credential, or null.</summary>
    public ScramCredential? Sha512 { get; init; }

    /// <summary>The credentials by mechanism.</summary>
    public IEnumerable<(ScramMechanism Mechanism, ScramCredential Credential)> Credentials
    {
        get
        {
            if (Sha256 is not null)
                yield return (ScramMechanism.Sha256, Sha256);
            if (Sha512 is not null)
                yield return (ScramMechanism.Sha512, Sha512);
        }
    }

    /// <summary>Returns the credential for a mechanism, or null.</summary>
    public ScramCredential? Find(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha512 ? Sha512 : Sha256;

    /// <summary>Returns a copy with the mechanism's credential replaced, or removed if null.</summary>
    internal UserImage With(ScramMechanism mechanism, ScramCredential? credential) =>
        mechanism == ScramMechanism.Sha512 ? this with { Sha512 = credential } : this with { Sha256 = credential };

    /// <inheritdoc/>
    public override string ToString() => Name;
}

namespace RaftLog.Client;

/// <summary>A user whose password the cluster can check.</summary>
public sealed record UserListing
{
    /// <summary>The name to log in with.</summary>
    public string Name { get; init; } = "";

    /// <summary>The SCRAM mechanisms for which the user has a password, each with how often that was hashed.</summary>
    public IReadOnlyDictionary<SaslMechanism, int> Iterations { get; init; } = new Dictionary<SaslMechanism, int>();
}

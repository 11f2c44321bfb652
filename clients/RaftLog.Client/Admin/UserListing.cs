namespace RaftLog.Client;

/// <summary>A user with SCRAM credentials.</summary>
public sealed record UserListing
{
    /// <summary>The user name.</summary>
    public string Name { get; init; } = "";

    /// <summary>The iteration count of each SCRAM mechanism for which the user has a password.</summary>
    public IReadOnlyDictionary<SaslMechanism, int> Iterations { get; init; } = new Dictionary<SaslMechanism, int>();
}

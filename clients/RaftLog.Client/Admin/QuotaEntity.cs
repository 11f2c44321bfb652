namespace RaftLog.Client;

/// <summary>The target of a quota: a user, a client id, a user and client id pair, or an IP address.</summary>
public sealed record QuotaEntity
{
    /// <summary>The user; null if the quota is not per user.</summary>
    public QuotaName? User { get; init; }

    /// <summary>The client id; null if the quota is not per client id.</summary>
    public QuotaName? ClientId { get; init; }

    /// <summary>The IP address. Cannot be combined with a user or client id.</summary>
    public QuotaName? Address { get; init; }
}

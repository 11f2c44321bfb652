namespace RaftLog.Client;

/// <summary>Whom quotas bound: a user, a client id, a client id of one user, or an address.</summary>
public sealed record QuotaEntity
{
    /// <summary>The user; null for quotas that do not look at users.</summary>
    public QuotaName? User { get; init; }

    /// <summary>The client id; null for quotas that do not look at it.</summary>
    public QuotaName? ClientId { get; init; }

    /// <summary>The IP address. It goes with neither of the others.</summary>
    public QuotaName? Address { get; init; }
}

namespace RaftLog.Coordination.Metadata;

/// <summary>One component of a <see cref="QuotaEntity"/>: a specific name, or the default.</summary>
/// <param name="Value">The name; null for the default.</param>
public readonly record struct QuotaName(string? Value)
{
    /// <summary>The default, which applies to every name without a quota of its own.</summary>
    public static QuotaName Default => default;
}

/// <summary>A client quota entity: a user, a client id, both, or an IP address.</summary>
/// <param name="User">The user name, without the principal type; null if not part of the entity.</param>
/// <param name="ClientId">The client id; null if not part of the entity.</param>
/// <param name="Address">
/// The client IP address; null if not part of the entity. Cannot be combined with a user or client id.
/// </param>
public sealed record QuotaEntity(QuotaName? User, QuotaName? ClientId, QuotaName? Address)
{
    /// <summary>A deterministic ordering of entities.</summary>
    public static IComparer<QuotaEntity> Order { get; } = Comparer<QuotaEntity>.Create(Compare);

    /// <summary>The number of components.</summary>
    public int Parts => (User is null ? 0 : 1) + (ClientId is null ? 0 : 1) + (Address is null ? 0 : 1);

    private static int Compare(QuotaEntity one, QuotaEntity other)
    {
        var order = Compare(one.User, other.User);
        if (order == 0)
            order = Compare(one.ClientId, other.ClientId);
        return order != 0 ? order : Compare(one.Address, other.Address);
    }

    /// <summary>An absent component sorts first, then the default, then names.</summary>
    private static int Compare(QuotaName? one, QuotaName? other) =>
        one is null || other is null
            ? (one is null ? 0 : 1) - (other is null ? 0 : 1)
            : string.CompareOrdinal(one.Value.Value, other.Value.Value);
}

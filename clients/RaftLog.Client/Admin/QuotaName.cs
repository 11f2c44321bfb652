namespace RaftLog.Client;

/// <summary>A user, client id or address in a <see cref="QuotaEntity"/>, or the default for all of its kind.</summary>
public sealed record QuotaName
{
    /// <summary>Names a specific user, client id or IP address.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public QuotaName(string value)
    {
        ArgumentException.ThrowIfNullOrEmpty(value);
        Value = value;
    }

    private QuotaName() { }

    /// <summary>The default entity. Its quota applies separately to each entity that has no specific quota.</summary>
    public static QuotaName Default { get; } = new();

    /// <summary>The name; null for <see cref="Default"/>.</summary>
    public string? Value { get; }

    /// <summary>The name, or <c>&lt;default&gt;</c>, as Kafka's tools write it.</summary>
    public override string ToString() => Value ?? "<default>";
}

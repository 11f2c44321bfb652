namespace RaftLog.Client;

/// <summary>The value of one topic or broker config.</summary>
/// <remarks>
/// Equality compares only <see cref="Value"/> and <see cref="IsOverridden"/>, because the other properties depend on
/// the responding broker.
/// </remarks>
public readonly record struct ConfigValue
{
    /// <summary>The value; null if sensitive or unset.</summary>
    public string? Value { get; init; }

    /// <summary>True if the value is set on this topic or broker rather than inherited.</summary>
    public bool IsOverridden { get; init; }

    /// <summary>The source of the value.</summary>
    public ConfigSource Source { get; init; }

    /// <summary>True for a secret, whose value brokers never return.</summary>
    public bool IsSensitive { get; init; }

    /// <summary>True if the config cannot be changed at runtime.</summary>
    public bool IsReadOnly { get; init; }

    /// <inheritdoc/>
    public bool Equals(ConfigValue other) => Value == other.Value && IsOverridden == other.IsOverridden;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Value, IsOverridden);
}

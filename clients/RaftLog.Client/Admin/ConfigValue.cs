namespace RaftLog.Client;

/// <summary>What one config of a topic or a broker is.</summary>
/// <remarks>Two are equal when <see cref="Value"/> and <see cref="IsOverridden"/> are: the rest depends on which broker was asked.</remarks>
public readonly record struct ConfigValue
{
    /// <summary>The value; null when it is secret, or there is none.</summary>
    public string? Value { get; init; }

    /// <summary>True when it was set for this topic or broker, and not for the cluster or not at all.</summary>
    public bool IsOverridden { get; init; }

    /// <summary>Where the value comes from.</summary>
    public ConfigSource Source { get; init; }

    /// <summary>True for a secret, whose value no broker tells.</summary>
    public bool IsSensitive { get; init; }

    /// <summary>True when it cannot be changed while the broker runs.</summary>
    public bool IsReadOnly { get; init; }

    /// <inheritdoc/>
    public bool Equals(ConfigValue other) => Value == other.Value && IsOverridden == other.IsOverridden;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Value, IsOverridden);
}

namespace RaftLog.Client;

/// <summary>A broker of a cluster.</summary>
public sealed record BrokerDescription
{
    /// <summary>Its number.</summary>
    public int Id { get; init; }

    /// <summary>Where clients reach it.</summary>
    public string Host { get; init; } = "";

    /// <summary>Its port there.</summary>
    public int Port { get; init; }

    /// <summary>Its rack; null when it has none.</summary>
    public string? Rack { get; init; }

    /// <summary>True when it has stopped, or the cluster has not heard from it for some seconds.</summary>
    public bool IsFenced { get; init; }
}

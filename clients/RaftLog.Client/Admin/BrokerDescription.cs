namespace RaftLog.Client;

/// <summary>A broker of a cluster.</summary>
public sealed record BrokerDescription
{
    /// <summary>The broker id.</summary>
    public int Id { get; init; }

    /// <summary>The advertised host.</summary>
    public string Host { get; init; } = "";

    /// <summary>The advertised port.</summary>
    public int Port { get; init; }

    /// <summary>The rack, or null if none is set.</summary>
    public string? Rack { get; init; }

    /// <summary>True if the broker has stopped or has missed heartbeats for several seconds.</summary>
    public bool IsFenced { get; init; }
}

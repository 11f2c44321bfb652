namespace RaftLog.Client;

/// <summary>A Kafka API that a broker supports.</summary>
public sealed record ApiDescription
{
    /// <summary>The API key.</summary>
    public short Key { get; init; }

    /// <summary>The API name, such as <c>Produce</c>; null if unknown to this client.</summary>
    public string? Name { get; init; }

    /// <summary>The lowest version.</summary>
    public short VersionMin { get; init; }

    /// <summary>The highest version.</summary>
    public short VersionMax { get; init; }
}

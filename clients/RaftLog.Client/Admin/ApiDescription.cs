namespace RaftLog.Client;

/// <summary>A kind of request that a broker serves.</summary>
public sealed record ApiDescription
{
    /// <summary>Its number in Kafka's protocol.</summary>
    public short Key { get; init; }

    /// <summary>Its name there, such as <c>Produce</c>; null when this client does not know it.</summary>
    public string? Name { get; init; }

    /// <summary>The lowest version.</summary>
    public short VersionMin { get; init; }

    /// <summary>The highest version.</summary>
    public short VersionMax { get; init; }
}

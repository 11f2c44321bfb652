using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The brokers of a cluster.</summary>
/// <param name="Items">Every registered broker, by id.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record BrokerList(IReadOnlyList<BrokerSummary> Items, IReadOnlyList<Gap> Missing);

/// <summary>A broker. Self-reported fields are null or empty unless the broker is up.</summary>
/// <param name="Id">The broker's node.id.</param>
/// <param name="State">Down if the broker is fenced or unreachable; silent if it runs but did not respond.</param>
/// <param name="IsController">Whether the broker leads the metadata group.</param>
/// <param name="Rack">The broker's node.rack.</param>
/// <param name="Listeners">The advertised listeners.</param>
/// <param name="Leaders">The number of partitions that the broker leads.</param>
/// <param name="Replicas">The number of replicas assigned to the broker.</param>
/// <param name="Version">The release version.</param>
/// <param name="StartedAt">The start time, in Unix milliseconds.</param>
/// <param name="LogBytes">The total size of the broker's replicas.</param>
/// <param name="Checks">The health check results.</param>
/// <param name="Followers">The lag of other brokers in the partitions that this broker leads.</param>
/// <param name="IsInMaintenance">Whether the broker is in maintenance mode.</param>
internal sealed record BrokerSummary(
    int Id,
    BrokerAvailability State,
    bool IsController,
    string? Rack,
    IReadOnlyList<AdvertisedListener> Listeners,
    int Leaders,
    int Replicas,
    string? Version,
    long? StartedAt,
    long? LogBytes,
    IReadOnlyList<BrokerCheck> Checks,
    IReadOnlyList<FollowerLag> Followers,
    bool IsInMaintenance = false
);

/// <summary>A broker's availability.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<BrokerAvailability>))]
internal enum BrokerAvailability
{
    Up,
    Silent,
    Down,
}

/// <summary>A listener as advertised to clients.</summary>
/// <param name="Name">The listener name.</param>
/// <param name="Host">The advertised host.</param>
/// <param name="Port">The advertised port.</param>
/// <param name="Security">The security.protocol that clients must use.</param>
internal sealed record AdvertisedListener(string Name, string Host, int Port, string Security);

/// <summary>One health check. /readyz?verbose shows the same checks, except for mirrors.</summary>
/// <param name="Name">The name of the check.</param>
/// <param name="IsPassed">Whether the check passed.</param>
/// <param name="Detail">A description of the result.</param>
/// <param name="IsAdvisory">True if a failure of the check does not affect readiness.</param>
internal sealed record BrokerCheck(string Name, bool IsPassed, string Detail, bool IsAdvisory = false);

/// <summary>One broker's replication lag behind another.</summary>
/// <param name="Broker">The follower.</param>
/// <param name="LagEntries">The number of log entries that the follower lacks, summed over all partitions.</param>
internal sealed record FollowerLag(int Broker, long LagEntries);

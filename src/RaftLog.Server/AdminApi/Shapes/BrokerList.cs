using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The brokers of a cluster.</summary>
/// <param name="Items">Every registered broker, by id.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record BrokerList(IReadOnlyList<BrokerSummary> Items, IReadOnlyList<Gap> Missing);

/// <summary>A broker. What only it knows is null or empty unless it is up.</summary>
/// <param name="Id">Its node.id.</param>
/// <param name="State">Silent when it is in use and did not answer, down when it is fenced.</param>
/// <param name="IsController">Whether it leads the metadata group.</param>
/// <param name="Rack">Its node.rack.</param>
/// <param name="Listeners">Where clients are told to connect.</param>
/// <param name="Leaders">Partitions that it leads.</param>
/// <param name="Replicas">Replicas that are placed on it.</param>
/// <param name="Version">Its release.</param>
/// <param name="StartedAt">When it started, in milliseconds since 1970.</param>
/// <param name="LogBytes">The size of its replicas.</param>
/// <param name="Checks">Its health checks.</param>
/// <param name="Followers">How far other brokers are behind in the partitions that it leads.</param>
internal sealed record BrokerSummary(
    int Id, Presence State, bool IsController, string? Rack, IReadOnlyList<AdvertisedListener> Listeners, int Leaders, int Replicas, string? Version, long? StartedAt,
    long? LogBytes, IReadOnlyList<BrokerCheck> Checks, IReadOnlyList<FollowerLag> Followers);

/// <summary>Whether a broker is there.</summary>
[JsonConverter(typeof(InWords<Presence>))]
internal enum Presence
{
    Up,
    Silent,
    Down,
}

/// <summary>A listener as clients are told of it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Host">Its host.</param>
/// <param name="Port">Its port.</param>
/// <param name="Security">The security.protocol of its clients.</param>
internal sealed record AdvertisedListener(string Name, string Host, int Port, string Security);

/// <summary>A line of /readyz?verbose.</summary>
/// <param name="Name">What is checked.</param>
/// <param name="IsPassed">Whether it holds.</param>
/// <param name="Detail">What was found.</param>
internal sealed record BrokerCheck(string Name, bool IsPassed, string Detail);

/// <summary>How far a broker is behind another one.</summary>
/// <param name="Broker">The follower.</param>
/// <param name="LagEntries">Log entries that it lacks, in all partitions together.</param>
internal sealed record FollowerLag(int Broker, long LagEntries);

using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>A broker's advertised endpoint for one listener.</summary>
/// <param name="Listener">
/// The listener name. A Metadata response lists the endpoints of the listener that received the request.
/// </param>
/// <param name="Host">The advertised host; never a wildcard address.</param>
/// <param name="Port">The advertised port, 0-65535.</param>
/// <param name="SecurityProtocol">Kafka's protocol name: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.</param>
public readonly record struct BrokerEndpoint(string Listener, string Host, int Port, string SecurityProtocol)
{
    /// <summary>Formats the endpoint as <c>host:9092</c> or <c>[::1]:9092</c>.</summary>
    public string HostAndPort() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>A broker's inter-broker endpoint.</summary>
/// <param name="Host">The host to connect to; never a wildcard address.</param>
/// <param name="Port">The port, 1-65535.</param>
public readonly record struct PeerEndpoint(string Host, int Port);

/// <summary>A registered broker. Immutable.</summary>
public sealed record BrokerImage
{
    /// <summary>The broker id.</summary>
    public required NodeId Id { get; init; }

    /// <summary>The uuid of its data directory.</summary>
    public required Guid NodeUuid { get; init; }

    /// <summary>Its advertised endpoints, one per listener name.</summary>
    public required ImmutableArray<BrokerEndpoint> Endpoints { get; init; }

    /// <summary>The inter-broker endpoint; null for a standalone broker.</summary>
    public PeerEndpoint? Peer { get; init; }

    /// <summary>The broker's rack; null if not configured.</summary>
    public string? Rack { get; init; }

    /// <summary>
    /// True if the broker has missed heartbeats to the controller. Placement avoids it for new replicas and never makes
    /// it the preferred leader.
    /// </summary>
    public bool IsFenced { get; init; }

    /// <summary>The lowest format level at which it serves clients.</summary>
    public required int FormatLevelMin { get; init; }

    /// <summary>The newest format level it can run.</summary>
    public required int FormatLevelMax { get; init; }

    /// <summary>The broker's identity as a Raft member.</summary>
    public ReplicaIdentity Identity => new(Id, NodeUuid);

    /// <summary>The endpoint of a listener, or null when this broker has none of that name.</summary>
    public BrokerEndpoint? FindEndpoint(string listener)
    {
        foreach (var endpoint in Endpoints)
        {
            if (endpoint.Listener == listener)
                return endpoint;
        }

        return null;
    }
}

using Microsoft.AspNetCore.Connections;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>
/// The connections in a TLS handshake or a SASL exchange. Above the limit, the oldest connection is closed: rejecting
/// the newest would let idle connections lock out every client. Thread-safe.
/// </summary>
/// <remarks>
/// When many clients reconnect at once, each would be evicted before it finished authenticating. So connections that
/// arrive while the limit is reached are exempt from eviction, and only their timeout closes them. Exempt connections
/// may use up to half of the limit.
/// </remarks>
internal sealed class UnauthenticatedConnections(int countMax)
{
    internal const string Limit = "unauthenticatedConnectionsMax";

    private readonly Lock _lock = new();
    private readonly LinkedList<ConnectionContext> _connections = [];
    private readonly LinkedList<ConnectionContext> _exempt = [];

    /// <summary>Adds a connection.</summary>
    /// <param name="connection">The new connection.</param>
    /// <param name="oldest">The connection that the caller must close; null while there is room.</param>
    /// <returns>The argument for <see cref="Remove"/>.</returns>
    internal LinkedListNode<ConnectionContext> Add(ConnectionContext connection, out ConnectionContext? oldest)
    {
        lock (_lock)
        {
            oldest = _connections.Count + _exempt.Count >= countMax ? _connections.First?.Value : null;
            if (oldest is not null)
                _connections.RemoveFirst();
            return (oldest is not null && _exempt.Count < countMax / 2 ? _exempt : _connections).AddLast(connection);
        }
    }

    /// <summary>Removes a connection that has authenticated or closed. Idempotent; accepts null.</summary>
    internal void Remove(LinkedListNode<ConnectionContext>? entry)
    {
        lock (_lock)
            entry?.List?.Remove(entry);
    }
}

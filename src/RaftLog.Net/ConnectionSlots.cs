using Microsoft.AspNetCore.Connections;

namespace RaftLog.Net;

/// <summary>
/// Limits the open sockets of one or more listeners. A socket occupies a slot from the moment it is accepted. Once the
/// regular slots are full, a new connection gets a reserved slot, evicting the oldest reserved connection if necessary.
/// Idle connections therefore cannot lock out a probe, an admin client or another broker. Thread-safe.
/// </summary>
/// <param name="capacity">The number of slots, including the reserved ones.</param>
/// <param name="evicted">Called for each evicted connection.</param>
public sealed class ConnectionSlots(int capacity, Action<ConnectionContext> evicted)
{
    private const int ReservedMax = 32;

    private readonly Lock _lock = new();
    private readonly int _regularMax = capacity - Math.Clamp(capacity / 4, 1, ReservedMax);
    private readonly HashSet<ConnectionContext> _regular = [];
    private readonly List<ConnectionContext> _reservedByAge = [];

    /// <summary>The number of slots in use.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _regular.Count + _reservedByAge.Count;
        }
    }

    /// <summary>
    /// Middleware that frees the slot when a connection closes. Must come first on every listener that uses these
    /// slots.
    /// </summary>
    public ConnectionDelegate ReleaseAfter(ConnectionDelegate next) =>
        async connection =>
        {
            try
            {
                await next(connection);
            }
            finally
            {
                Release(connection);
            }
        };

    /// <summary>
    /// Assigns a slot to a new connection. The accept loop calls this, because it can run far ahead of the middleware.
    /// </summary>
    internal void Take(ConnectionContext connection)
    {
        ConnectionContext oldest;
        lock (_lock)
        {
            if (_regular.Count < _regularMax)
                _regular.Add(connection);
            else
                _reservedByAge.Add(connection);
            if (_regular.Count + _reservedByAge.Count <= capacity)
                return;
            oldest = TakeOldestReserved();
        }

        evicted(oldest);
        oldest.Abort();
    }

    private void Release(ConnectionContext connection)
    {
        lock (_lock)
        {
            if (!_regular.Remove(connection))
                _reservedByAge.Remove(connection);
            else if (_reservedByAge.Count > 0)
                _regular.Add(TakeOldestReserved());
        }
    }

    private ConnectionContext TakeOldestReserved()
    {
        var oldest = _reservedByAge[0];
        _reservedByAge.RemoveAt(0);
        return oldest;
    }
}

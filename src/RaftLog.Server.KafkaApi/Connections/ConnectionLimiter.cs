using System.Net;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>Limits open connections, in total and per IP address. Thread-safe.</summary>
/// <param name="connectionsMax">The total limit.</param>
/// <param name="connectionsPerIpMax">The limit per address; null for unlimited.</param>
internal sealed class ConnectionLimiter(int connectionsMax, int? connectionsPerIpMax)
{
    internal const string TotalLimit = "connectionsMax";
    internal const string PerIpLimit = "connectionsPerIpMax";

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _byAddress = [];
    private int _connectionsMax = connectionsMax;
    private int? _connectionsPerIpMax = connectionsPerIpMax;
    private int _open;

    internal int Open
    {
        get
        {
            lock (_lock)
                return _open;
        }
    }

    /// <summary>Applies new limits. Existing connections stay open.</summary>
    internal void Change(int max, int? perIpMax)
    {
        lock (_lock)
            (_connectionsMax, _connectionsPerIpMax) = (max, perIpMax);
    }

    /// <summary>Counts a new connection and returns null, or returns the limit that it would exceed.</summary>
    internal (string Name, int Allowed)? Enter(IPAddress address)
    {
        var key = ClientIdentity.NormalizeAddress(address);
        lock (_lock)
        {
            if (_open >= _connectionsMax)
                return (TotalLimit, _connectionsMax);
            var here = _byAddress.GetValueOrDefault(key);
            if (_connectionsPerIpMax is { } perIpMax && here >= perIpMax)
                return (PerIpLimit, perIpMax);
            _byAddress[key] = here + 1;
            _open++;
            return null;
        }
    }

    /// <summary>Undoes an <see cref="Enter"/> that returned null.</summary>
    internal void Leave(IPAddress address)
    {
        var key = ClientIdentity.NormalizeAddress(address);
        lock (_lock)
        {
            _open--;
            if (_byAddress[key] == 1)
                _byAddress.Remove(key);
            else
                _byAddress[key]--;
        }
    }
}

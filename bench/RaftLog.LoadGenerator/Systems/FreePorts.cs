using System.Net;
using System.Net.Sockets;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>Finds ports that are currently free, without reserving them.</summary>
internal static class FreePorts
{
    internal static IReadOnlyList<int> Take(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(static _ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        foreach (var listener in listeners)
            listener.Start();
        var ports = listeners.Select(static l => ((IPEndPoint)l.LocalEndpoint).Port).ToList();
        foreach (var listener in listeners)
            listener.Dispose();
        return ports;
    }
}

using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Ports for brokers that are stopped and come back to the same ones. They lie below the range from which the kernel
/// takes the near ends of connections: otherwise a client that looks for a dead broker may end up sitting on its port.
/// </summary>
internal static class FreePorts
{
    private const int Lowest = 15_000;
    private const int Highest = 32_000;

    /// <summary>A port that was handed out looks free until its broker starts.</summary>
    private static readonly ConcurrentDictionary<int, bool> Tried = new();

    internal static List<int> Take(int count)
    {
        var listeners = new List<TcpListener>();
        try
        {
            while (listeners.Count < count)
            {
                var port = Random.Shared.Next(Lowest, Highest);
                if (!Tried.TryAdd(port, true))
                    continue;
                var listener = new TcpListener(IPAddress.Loopback, port);
                try
                {
                    listener.Start();
                    listeners.Add(listener);
                }
                catch (SocketException)
                {
                    listener.Dispose(); // in use by another process
                }
            }

            return [.. listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port)];
        }
        finally
        {
            foreach (var listener in listeners)
                listener.Dispose();
        }
    }

    /// <summary>True when nobody listens on any of these.</summary>
    internal static bool AreFree(IEnumerable<int> ports)
    {
        foreach (var port in ports)
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            try
            {
                listener.Start();
            }
            catch (SocketException)
            {
                return false;
            }
        }

        return true;
    }
}

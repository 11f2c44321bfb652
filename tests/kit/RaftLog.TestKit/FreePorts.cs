using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RaftLog.TestKit;

/// <summary>
/// Allocates ports for processes that bind them later. The ports are below the ephemeral range; otherwise, while the
/// process is starting or stopped, the OS could give its port to another test's listener or to a client.
/// </summary>
internal static class FreePorts
{
    private const int Lowest = 15_000;
    private const int Highest = 32_000;

    /// <summary>A port that was handed out looks free until its broker starts.</summary>
    private static readonly ConcurrentDictionary<int, bool> Tried = new();

    internal static int Take() => Take(1)[0];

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

    /// <summary>True when none of the ports has a listener.</summary>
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

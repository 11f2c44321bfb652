using System.Diagnostics;
using System.Globalization;

namespace RaftLog.Chaos.Proxies;

/// <summary>
/// Finds the broker that owns a loopback connection, using /proc. One scan serves all connections that were accepted
/// before it. With a scan for each, a backlog on a busy machine would grow faster than it is served. Thread-safe.
/// </summary>
/// <param name="brokers">The number of brokers.</param>
/// <param name="processOf">Maps a broker index to its process id, or to null if the broker is down.</param>
internal sealed class SocketOwners(int brokers, Func<int, int?> processOf)
{
    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    private readonly Lock _gate = new();
    private long _beganAt;
    private Task<HashSet<(int Port, int Broker)>> _scan = Task.FromResult<HashSet<(int, int)>>([]);

    /// <summary>True if the broker has a socket with that local port.</summary>
    /// <param name="broker">The broker index.</param>
    /// <param name="port">The port.</param>
    /// <param name="acceptedAt">A <see cref="Stopwatch"/> timestamp at which the connection existed.</param>
    internal async Task<bool> HoldsAsync(int broker, int port, long acceptedAt)
    {
        while (true)
        {
            var (beganAt, scan) = LatestScan(acceptedAt);
            var sockets = await scan;
            if (beganAt > acceptedAt)
                return sockets.Contains((port, broker));
        }
    }

    /// <summary>Returns the targets of a process's descriptors, such as <c>socket:[123]</c>.</summary>
    private static List<string?> DescriptorsOf(int? process)
    {
        try
        {
            return process is null
                ? []
                :
                [
                    .. Directory
                        .EnumerateFileSystemEntries($"/proc/{process}/fd")
                        .Select(static each => new FileInfo(each).LinkTarget),
                ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // the process has exited
        }
    }

    /// <summary>
    /// Starts a scan if the last one has ended and is too old. It gets its own thread, because the thread pool relays
    /// the other links, and a scan is slow on a busy machine.
    /// </summary>
    private (long BeganAt, Task<HashSet<(int Port, int Broker)>> Scan) LatestScan(long acceptedAt)
    {
        lock (_gate)
        {
            if (_scan.IsCompleted && _beganAt <= acceptedAt)
            {
                _beganAt = Stopwatch.GetTimestamp();
                _scan = Task.Factory.StartNew(
                    Scan,
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }

            return (_beganAt, _scan);
        }
    }

    private HashSet<(int Port, int Broker)> Scan()
    {
        var ports =
            from line in Tables.Where(File.Exists).SelectMany(static table => File.ReadLines(table).Skip(1))
            let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where fields.Length > 9
            select (
                Socket: $"socket:[{fields[9]}]",
                Port: int.Parse(fields[1].Split(':')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            );
        var owners =
            from broker in Enumerable.Range(0, brokers)
            from descriptor in DescriptorsOf(processOf(broker))
            select (Socket: descriptor, Broker: broker);
        return
        [
            .. from port in ports
            join owner in owners on port.Socket equals owner.Socket
            select (port.Port, owner.Broker),
        ];
    }
}

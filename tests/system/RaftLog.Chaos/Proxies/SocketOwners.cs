using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace RaftLog.Chaos.Proxies;

/// <summary>
/// Finds the broker that owns a loopback connection, using /proc. One scan serves all connections that were accepted
/// before it. With a scan for each, a backlog on a busy machine would grow faster than it is served. Thread-safe.
/// </summary>
/// <param name="brokers">The number of brokers.</param>
/// <param name="processOf">Maps a broker index to its process id, or to null if the broker is down.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class SocketOwners(int brokers, Func<int, int?> processOf)
{
    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    private readonly SemaphoreSlim _gate = new(1);
    private long _scanBeganAt;
    private ILookup<int, int>? _brokersByPort;

    /// <summary>Returns the indexes of the brokers that have a socket with that local port.</summary>
    /// <param name="port">The port.</param>
    /// <param name="acceptedAt">A <see cref="Stopwatch"/> timestamp at which the connection existed.</param>
    internal async Task<IEnumerable<int>> FindAsync(int port, long acceptedAt)
    {
        await _gate.WaitAsync();
        try
        {
            if (_brokersByPort is null || _scanBeganAt <= acceptedAt)
            {
                _scanBeganAt = Stopwatch.GetTimestamp();
                _brokersByPort = await DedicatedThread.Run(Scan);
            }

            return _brokersByPort[port];
        }
        finally
        {
            _gate.Release();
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

    private ILookup<int, int> Scan()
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
        var held =
            from port in ports
            join owner in owners on port.Socket equals owner.Socket
            select (port.Port, owner.Broker);
        return held.ToLookup(static each => each.Port, static each => each.Broker);
    }
}

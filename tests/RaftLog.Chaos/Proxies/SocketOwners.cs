using System.Globalization;

namespace RaftLog.Chaos.Proxies;

/// <summary>Finds the process that owns a loopback connection, using /proc.</summary>
internal static class SocketOwners
{
    /// <summary>Returns the sockets with local port <paramref name="port"/>, named as in /proc/PID/fd.</summary>
    internal static HashSet<string> SocketsAt(int port)
    {
        var local = string.Create(CultureInfo.InvariantCulture, $":{port:X4}");
        var sockets = new HashSet<string>(StringComparer.Ordinal);
        foreach (var table in (string[])["/proc/net/tcp", "/proc/net/tcp6"])
        {
            if (!File.Exists(table))
                continue;
            foreach (var line in File.ReadLines(table).Skip(1))
            {
                var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                if (fields.Length > 9 && fields[1].EndsWith(local, StringComparison.Ordinal))
                    sockets.Add($"socket:[{fields[9]}]");
            }
        }

        return sockets;
    }

    /// <summary>True when <paramref name="process"/> holds one of the sockets.</summary>
    internal static bool Holds(int process, HashSet<string> sockets)
    {
        try
        {
            return Directory
                .EnumerateFileSystemEntries(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/fd"))
                .Any(f => new FileInfo(f).LinkTarget is { } target && sockets.Contains(target));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // the process exited, or closed a file during the scan
        }
    }
}

using System.Globalization;

namespace RaftLog.Chaos.Proxies;

/// <summary>Which process a loopback connection belongs to, as the kernel has it.</summary>
internal static class SocketOwners
{
    /// <summary>
    /// The sockets whose local port is <paramref name="port"/>, as they are called among a process's files.
    /// </summary>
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
            return false; // it ended, or closed a file while we looked
        }
    }
}

namespace RaftLog.Server.Observability;

/// <summary>
/// Detects whether stderr goes to the systemd journal. The environment alone is not enough: stderr may be redirected,
/// and child processes inherit a service's variables.
/// </summary>
internal static class JournalStream
{
    private const string StandardError = "/proc/self/fd/2";

    /// <summary>True when stderr is the socket that systemd connected to the journal.</summary>
    internal static bool IsStandardError()
    {
        try
        {
            return IsSocket(
                Environment.GetEnvironmentVariable("JOURNAL_STREAM"),
                new FileInfo(StandardError).LinkTarget
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Either stderr is closed, or the system has no /proc.
            return false;
        }
    }

    /// <summary>Compares <c>JOURNAL_STREAM</c> (<c>DEVICE:INODE</c>) with a file descriptor's link target.</summary>
    /// <remarks>
    /// Only the inode is compared: all sockets share one device, which the <c>socket:[INODE]</c> prefix implies.
    /// </remarks>
    internal static bool IsSocket(string? journal, string? target)
    {
        var colon = journal?.IndexOf(':') ?? -1;
        // journal is not null when colon > 0.
        return colon > 0 && target == $"socket:[{journal![(colon + 1)..]}]";
    }
}

namespace RaftLog.Server.Launcher;

/// <summary>Process exit codes. Scripts rely on these values.</summary>
internal static class ExitCode
{
    /// <summary>Stopped on request.</summary>
    public const int Stopped = 0;

    /// <summary>
    /// The broker could not start for a reason other than its configuration, or failed while running.
    /// </summary>
    public const int Failed = 1;

    /// <summary>Invalid arguments or configuration. No file was changed and no port was opened.</summary>
    public const int WrongUsage = 2;
}

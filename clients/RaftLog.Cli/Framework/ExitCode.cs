namespace RaftLog.Cli;

/// <summary>Process exit codes. Scripts rely on these values.</summary>
internal enum ExitCode
{
    Success = 0,

    /// <summary>A general failure, including the failure of one item out of several.</summary>
    Failed = 1,

    UsageError = 2,
    CannotConnect = 3,
    NotAuthorized = 4,
    NotFound = 5,

    /// <summary>The resource already exists, or is not in the required state.</summary>
    Conflict = 6,

    /// <summary>The command timed out. The Unix timeout command uses the same exit code.</summary>
    TimedOut = 124,

    /// <summary>Matches the shell convention for SIGINT.</summary>
    Interrupted = 130,
}

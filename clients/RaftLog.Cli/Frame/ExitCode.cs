namespace RaftLog.Cli;

/// <summary>How a command ends; scripts rely on these.</summary>
internal enum ExitCode
{
    Done = 0,

    /// <summary>Also when one item of many failed.</summary>
    Failed = 1,

    WrongUse = 2,
    CannotConnect = 3,
    NotAuthorized = 4,
    NotFound = 5,

    /// <summary>It exists already, or is not in the state that this takes.</summary>
    Conflict = 6,

    /// <summary>As timeout(1) has it.</summary>
    TimedOut = 124,

    /// <summary>As shells have it for SIGINT.</summary>
    Interrupted = 130,
}

namespace RaftLog.Cli;

/// <summary>Ends a command with an exit code and a three-line error message.</summary>
internal sealed class CliException(ExitCode exitCode, string message, string reason, string advice) : Exception(message)
{
    internal ExitCode ExitCode => exitCode;

    internal string Reason => reason;

    internal string Advice => advice;

    /// <summary>The Kafka error code name, or null if no broker was involved.</summary>
    internal string? Code { get; init; }

    internal Row ToRow() =>
        new()
        {
            { "exitCode", (int)exitCode },
            { "code", Code },
            { "what", Message },
            { "why", reason },
            { "try", advice },
        };

    /// <summary>Rejects a change that the cluster's state does not allow, before any part of it is made.</summary>
    internal static CliException Unchanged(string reason, string advice) =>
        new(ExitCode.Conflict, "Nothing was changed.", reason, advice);
}

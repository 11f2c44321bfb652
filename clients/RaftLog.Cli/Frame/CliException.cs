namespace RaftLog.Cli;

/// <summary>Ends a command with an exit code and a three-line error message.</summary>
/// <param name="exitCode">The process exit code.</param>
/// <param name="what">The description of the failure.</param>
/// <param name="why">The reason.</param>
/// <param name="advice">The suggested fix.</param>
internal sealed class CliException(ExitCode exitCode, string what, string why, string advice) : Exception(what)
{
    internal ExitCode ExitCode => exitCode;

    internal string Why => why;

    internal string Advice => advice;

    /// <summary>The Kafka error code name, or null if no broker was involved.</summary>
    internal string? Code { get; init; }

    internal Row ToRow() => new() { { "exitCode", (int)exitCode }, { "code", Code }, { "what", Message }, { "why", why }, { "try", advice } };
}

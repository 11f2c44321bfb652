namespace RaftLog.Cli;

/// <summary>Ends a command with an exit code and three lines.</summary>
/// <param name="exitCode">How the process ends.</param>
/// <param name="what">What failed.</param>
/// <param name="why">The reason.</param>
/// <param name="advice">What to try.</param>
internal sealed class CliException(ExitCode exitCode, string what, string why, string advice) : Exception(what)
{
    internal ExitCode ExitCode => exitCode;

    internal string Why => why;

    internal string Advice => advice;

    /// <summary>Kafka's name of the error; null when no broker has to do with it.</summary>
    internal string? Code { get; init; }

    internal Row ToRow() => new() { { "exitCode", (int)exitCode }, { "code", Code }, { "what", Message }, { "why", why }, { "try", advice } };
}

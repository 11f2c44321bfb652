using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli;

/// <summary>Translates a schema registry's errors into CLI error messages and exit codes.</summary>
internal static class SchemaFailures
{
    internal const string CompatibilityAdvice =
        "Change the schema, or the compatibility level: raftlog schema config SUBJECT --compatibility NONE";

    internal static CliException Translate(SchemaRegistryException failure)
    {
        var (exitCode, advice) = failure switch
        {
            { Status: 401 or 403 } => (
                ExitCode.NotAuthorized,
                "Use an authorized user. The password is sent only over HTTPS or to localhost."
            ),
            { InnerException: not null } => (
                ExitCode.CannotConnect,
                "Check the registry's URL (--schema-registry-url)."
            ),
            { Status: 404 } => (ExitCode.NotFound, "List the subjects: raftlog schema list"),
            { Status: 409 } => (ExitCode.Conflict, CompatibilityAdvice),
            { ErrorCode: 42201 } => (ExitCode.Failed, "Fix the schema, and check --type and --reference."),
            _ => (ExitCode.Failed, "Fix the cause, then run the command again."),
        };
        return new(exitCode, "The schema registry request failed.", failure.Message, advice);
    }
}

using RaftLog.Client.SchemaRegistry;
using RaftLog.Schemas;

namespace RaftLog.Cli;

/// <summary>Translates library exceptions into CLI error messages and exit codes.</summary>
internal static class Failures
{
    /// <summary>Maps client option names in error messages to CLI flags. Longer phrases come first.</summary>
    private static readonly (string Option, string Flag)[] Flags =
    [
        (
            "Check Sasl in the client's options: the mechanism, the user and the password or token",
            "Check --sasl-mechanism, --sasl-user and the password or token"
        ),
        ("Sasl out of the client's options", "--sasl-user out"),
        ("Tls out of the client's options", "--tls out"),
        ("Sasl in the client's options", "--sasl-user"),
        ("Tls in the client's options", "--tls"),
        (" in the client's options", ""),
        ("Tls.CaFile", "--tls-ca"),
        ("Tls.CertificateFile", "--tls-cert"),
        ("Tls.KeyFile", "--tls-key"),
        ("Tls.KeyPassword", "--tls-key-password-file"),
        ("Tls.ServerName", "--tls-server-name"),
        ("Sasl.TokenProvider", "--sasl-token-file"),
        ("BootstrapServers", "--bootstrap-servers"),
        ("at Position.Earliest", "with --from start"),
        ("Admin.RemoveGroupMembersAsync", "raftlog group remove-member"),
    ];

    /// <summary>Returns the user-facing error, or null if the exception indicates a bug in this program.</summary>
    internal static CliException? Translate(Exception exception) =>
        exception switch
        {
            CliException explained => explained,
            RaftLogException failure => Translate(failure),
            SchemaRegistryException failure => SchemaFailures.Translate(failure),
            SchemaException => new CliException(
                ExitCode.Failed,
                "The registered schema cannot be parsed.",
                exception.Message,
                "Use another version of the subject."
            ),
            StdoutException => new CliException(
                ExitCode.Failed,
                "Cannot write to stdout.",
                exception.Message,
                "Check the file or pipe that stdout is redirected to."
            ),
            IOException or UnauthorizedAccessException => new CliException(
                ExitCode.Failed,
                "A file operation failed.",
                exception.Message,
                "Check the path, the file permissions and the free disk space."
            ),
            _ => null,
        };

    internal static CliException Translate(RaftLogException failure)
    {
        var (code, name) = (failure.ErrorCode, failure.ErrorCode.ProtocolName());
        var advice = failure.Problem.Remedy ?? AdviceFor(code) ?? ErrorRemedies.For(code);
        var what = failure.Where is null
            ? $"{failure.Operation} failed."
            : $"{failure.Operation} failed at {failure.Where}.";
        var why =
            code == ErrorCode.UnknownTopicOrPartition
            && failure.Problem.Description.Contains("does not host", StringComparison.Ordinal)
                ? "The topic or partition does not exist."
                : ReplaceOptionNames(failure.Problem.Description);
        return new CliException(ExitCodeOf(code), what, $"{why} ({name})", ReplaceOptionNames(advice)) { Code = name };
    }

    /// <summary>Replaces client option names in a message with CLI flags.</summary>
    internal static string ReplaceOptionNames(string message) =>
        Flags.Aggregate(message, static (text, pair) => text.Replace(pair.Option, pair.Flag, StringComparison.Ordinal));

    private static ExitCode ExitCodeOf(ErrorCode code) =>
        code switch
        {
            ErrorCode.NetworkException => ExitCode.CannotConnect,
            ErrorCode.SaslAuthenticationFailed
            or ErrorCode.UnsupportedSaslMechanism
            or ErrorCode.IllegalSaslState
            or ErrorCode.TopicAuthorizationFailed
            or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed => ExitCode.NotAuthorized,
            ErrorCode.UnknownTopicOrPartition
            or ErrorCode.UnknownTopicId
            or ErrorCode.GroupIdNotFound
            or ErrorCode.UnknownMemberId
            or ErrorCode.TransactionalIdNotFound
            or ErrorCode.ResourceNotFound
            or ErrorCode.BrokerIdNotRegistered
            or ErrorCode.BrokerNotAvailable => ExitCode.NotFound,
            ErrorCode.TopicAlreadyExists
            or ErrorCode.NonEmptyGroup
            or ErrorCode.GroupSubscribedToTopic
            or ErrorCode.ReassignmentInProgress => ExitCode.Conflict,
            _ => ExitCode.Failed,
        };

    /// <summary>Returns CLI-specific advice for an error code, or null if there is none.</summary>
    private static string? AdviceFor(ErrorCode code) =>
        code switch
        {
            ErrorCode.NetworkException =>
                "A broker is down, or unreachable at its advertised address. See: raftlog cluster health",
            ErrorCode.RequestTimedOut =>
                "Too many brokers may be down or overloaded, or quotas may throttle this client. Raise --timeout, or see: raftlog cluster health",
            ErrorCode.InvalidRecord =>
                "Correct the record. With produce, --key adds a missing key, and --subject encodes a value with its schema.",
            ErrorCode.UnknownTopicOrPartition => "List the topics: raftlog topic list",
            ErrorCode.BrokerNotAvailable => "List the brokers: raftlog cluster nodes",
            ErrorCode.TransactionalIdNotFound => "List the transactional ids: raftlog txn list",
            ErrorCode.GroupIdNotFound => "List the groups: raftlog group list",
            ErrorCode.TopicAlreadyExists =>
                "Choose another name, or keep the existing topic: raftlog topic create --if-not-exists",
            ErrorCode.InvalidConfig => "List a topic's configs and their values: raftlog topic config get TOPIC --all",
            ErrorCode.InvalidReplicationFactor =>
                "Start more brokers, or lower the replication factor. If none was given, lower the brokers' default.replication.factor.",
            _ => null,
        };
}

using RaftLog.Client;
using RaftLog.Client.Connections;

namespace RaftLog.Server.Mirroring.Sources;

/// <summary>A request to a source failed as a whole. Blast radius: the current round of its caller.</summary>
internal sealed class SourceException(MirrorProblem problem) : Exception(problem.Message)
{
    /// <summary>The client's messages name its options, whereas the operator has configured keys.</summary>
    private static readonly (string Option, string Key)[] Keys =
    [
        ("Tls.CaFile", "tls.ca"),
        ("Tls.CertificateFile", "tls.certificate"),
        ("Tls.KeyFile", "tls.key"),
        ("Tls in the client's options", "security to tls or saslTls"),
        ("Sasl in the client's options", "security to saslTls or saslPlaintext"),
        (" in the client's options", ""),
    ];

    internal MirrorProblem Problem => problem;

    /// <summary>Runs a request, and translates the client's exceptions.</summary>
    internal static async Task<T> TranslateAsync<T>(Func<Task<T>> request)
    {
        try
        {
            return await request();
        }
        catch (Exception e)
            when (((e as CallFailedException)?.Problem ?? (e as RaftLogException)?.Problem) is { } problem)
        {
            throw new SourceException(Describe(problem.AuthenticationFailure ?? problem));
        }
    }

    /// <summary>Describes the error of a topic or partition.</summary>
    /// <param name="error">The source's error code.</param>
    /// <param name="operation">The ACL operation that the request needs on the topic.</param>
    internal static MirrorProblem Describe(ErrorCode error, AclOperation operation) =>
        error switch
        {
            ErrorCode.TopicAuthorizationFailed => Problems.Unauthorized($"{operation} on the topic"),
            _ => Describe(new Problem(error)),
        };

    private static MirrorProblem Describe(Problem problem)
    {
        var detail = Keys.Aggregate(problem.Description, static (text, each) =>
            text.Replace(each.Option, each.Key, StringComparison.Ordinal)
        );
        var message =
            $"A request to the source failed{(problem.Where is null ? "" : $" at {problem.Where}")}: {detail} ({problem.Code.ProtocolName()})";
        return problem switch
        {
            { Code: ErrorCode.GroupAuthorizationFailed } => Problems.Unauthorized("Describe on the group"),
            { Code: ErrorCode.ClusterAuthorizationFailed } => Problems.Unauthorized("Describe on the cluster"),
            {
                Code: ErrorCode.SaslAuthenticationFailed
                    or ErrorCode.UnsupportedSaslMechanism
                    or ErrorCode.IllegalSaslState
            }
            or { Code: ErrorCode.NetworkException, Remedy: not null } => Problems.Unauthenticated(message),
            { Code: ErrorCode.NetworkException or ErrorCode.RequestTimedOut } => Problems.Unreachable(message),
            _ => Problems.SourceError(message),
        };
    }
}

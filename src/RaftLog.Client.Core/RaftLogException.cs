namespace RaftLog.Client;

/// <summary>
/// An operation failed, either after its retries timed out, or immediately with a non-retriable error such as a wrong
/// password. The message gives the operation, broker, duration, cause and suggested fix. The client and its producers
/// and consumers remain usable unless <see cref="IsFatal"/> is true.
/// </summary>
public sealed class RaftLogException : Exception
{
    /// <summary>Creates an exception for a mock or a decorator to throw.</summary>
    /// <param name="errorCode">The error. It also sets the default of <see cref="IsRetriable"/>.</param>
    /// <param name="message">
    /// The whole message; null for the standard description of <paramref name="errorCode"/>.
    /// </param>
    /// <param name="innerException">The cause, or null.</param>
    public RaftLogException(ErrorCode errorCode, string? message = null, Exception? innerException = null)
        : base(message ?? errorCode.DefaultMessage(), innerException)
    {
        (Operation, Problem) = ("The call", new Problem(errorCode, Detail: message, Cause: innerException));
        (ErrorCode, IsRetriable) = (errorCode, Problem.IsRetriable);
    }

    internal RaftLogException(string operation, Problem problem, TimeSpan elapsed)
        : base(Describe(operation, problem, elapsed), problem.Cause)
    {
        (ErrorCode, IsRetriable, Where, Elapsed) = (problem.Code, problem.IsRetriable, problem.Where, elapsed);
        (Operation, Problem) = (operation, problem);
    }

    private RaftLogException(RaftLogException original, string message)
        : base(message, original)
    {
        (ErrorCode, IsRetriable, Where, Elapsed) = (
            original.ErrorCode,
            original.IsRetriable,
            original.Where,
            original.Elapsed
        );
        (IsFatal, Operation, Problem) = (original.IsFatal, original.Operation, original.Problem);
    }

    /// <summary>
    /// The broker's error code, or <see cref="ErrorCode.NetworkException"/> if no broker was reachable.
    /// </summary>
    public ErrorCode ErrorCode { get; }

    /// <summary>True when the same call may succeed later.</summary>
    public bool IsRetriable { get; init; }

    /// <summary>
    /// True if a transactional producer is fenced. It cannot begin more transactions and must be disposed. No other
    /// error is fatal.
    /// </summary>
    public bool IsFatal { get; init; }

    /// <summary>The address of a broker at which the operation failed; null if no broker was contacted.</summary>
    public string? Where { get; init; }

    /// <summary>The time spent on the operation, including retries.</summary>
    public TimeSpan Elapsed { get; init; }

    /// <summary>The call that failed: <c>Creating topic orders</c>.</summary>
    internal string Operation { get; }

    /// <summary>The error of the last attempt.</summary>
    internal Problem Problem { get; }

    /// <summary>True if a flush reports a failed record that may be another caller's.</summary>
    internal bool IsUnattributed { get; private init; }

    /// <summary>Copies the exception for another waiter, so that each waiter throws its own instance.</summary>
    internal RaftLogException Copy() => new(this, Message);

    /// <summary>Copies the exception and appends a sentence to its message.</summary>
    internal RaftLogException WithDetail(string sentence) => new(this, $"{Message} {sentence}");

    /// <summary>Like <see cref="WithDetail"/>, and sets <see cref="IsUnattributed"/>.</summary>
    internal RaftLogException AsUnattributed(string sentence) =>
        new(this, $"{Message} {sentence}") { IsUnattributed = true };

    private static string Describe(string operation, Problem problem, TimeSpan elapsed)
    {
        var where = problem.Where is null ? "" : $" at {problem.Where}";
        var duration =
            elapsed < TimeSpan.FromMilliseconds(10)
                ? ""
                : FormattableString.Invariant($" after {elapsed.TotalSeconds:0.0#} s");
        return $"{operation} failed{where}{duration}: {problem.Description} ({problem.Code.ProtocolName()}) {problem.Remedy ?? ErrorRemedies.For(problem.Code)}";
    }
}

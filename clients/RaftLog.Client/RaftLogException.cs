namespace RaftLog.Client;

/// <summary>
/// Something that the client gave up on: after it tried again for as long as it was told to, or at once where only a person can help, as with a wrong
/// password. The message says what failed, where, how long it was tried, why, and what to do. The client and all that belongs to it stay usable,
/// unless it <see cref="IsFatal"/>.
/// </summary>
public sealed class RaftLogException : Exception
{
    /// <summary>Creates an exception for a mock or a decorator to throw.</summary>
    /// <param name="errorCode">The error. It also sets the default of <see cref="IsRetriable"/>.</param>
    /// <param name="message">The whole message; null for the standard description of <paramref name="errorCode"/>.</param>
    /// <param name="innerException">The cause, or null.</param>
    public RaftLogException(ErrorCode errorCode, string? message = null, Exception? innerException = null)
        : base(message ?? errorCode.DefaultMessage(), innerException)
    {
        (What, Problem) = ("The call", new Problem(errorCode, Detail: message, Cause: innerException));
        (ErrorCode, IsRetriable) = (errorCode, Problem.IsRetriable);
    }

    internal RaftLogException(string what, Problem problem, TimeSpan elapsed)
        : base(Describe(what, problem, elapsed), problem.Cause)
    {
        (ErrorCode, IsRetriable, Where, Elapsed) = (problem.Code, problem.IsRetriable, problem.Where, elapsed);
        (What, Problem) = (what, problem);
    }

    private RaftLogException(RaftLogException original, string message)
        : base(message, original)
    {
        (ErrorCode, IsRetriable, Where, Elapsed) = (original.ErrorCode, original.IsRetriable, original.Where, original.Elapsed);
        (IsFatal, What, Problem) = (original.IsFatal, original.What, original.Problem);
    }

    /// <summary>What the broker said, or <see cref="ErrorCode.NetworkException"/> when no broker could be reached.</summary>
    public ErrorCode ErrorCode { get; }

    /// <summary>True when the same call may succeed later.</summary>
    public bool IsRetriable { get; init; }

    /// <summary>True when a producer with transactions is fenced: it can begin no more, and has to be disposed. Nothing else is ever fatal.</summary>
    public bool IsFatal { get; init; }

    /// <summary>The broker where it failed, or one of them; null when none was asked.</summary>
    public string? Where { get; init; }

    /// <summary>How long it was tried.</summary>
    public TimeSpan Elapsed { get; init; }

    /// <summary>The call that failed: <c>Creating topic orders</c>.</summary>
    internal string What { get; }

    /// <summary>Why its last attempt failed.</summary>
    internal Problem Problem { get; }

    /// <summary>The same failure for another caller who waited for it: each throws an exception of his own.</summary>
    internal RaftLogException ForAnother() => new(this, Message);

    /// <summary>The same failure with one more sentence.</summary>
    internal RaftLogException And(string sentence) => new(this, $"{Message} {sentence}");

    private static string Describe(string what, Problem problem, TimeSpan elapsed)
    {
        var where = problem.Where is null ? "" : $" at {problem.Where}";
        var duration = elapsed < TimeSpan.FromMilliseconds(10) ? "" : FormattableString.Invariant($" after {elapsed.TotalSeconds:0.0#} s");
        return $"{what} failed{where}{duration}: {problem.Sentence} ({problem.Code.ProtocolName()}) {problem.Remedy ?? Advice.For(problem.Code)}";
    }
}

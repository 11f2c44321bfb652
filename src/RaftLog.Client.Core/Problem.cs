namespace RaftLog.Client;

/// <summary>The error of one failed attempt.</summary>
/// <param name="Code">The broker's error code, or the closest match if there was no response.</param>
/// <param name="Where">The broker's address; null if no broker was contacted.</param>
/// <param name="Detail">An optional sentence with more detail.</param>
/// <param name="Cause">The underlying exception.</param>
/// <param name="Remedy">
/// The fix that the user must apply, which makes the error non-retriable; null to go by the error code.
/// </param>
internal sealed record Problem(
    ErrorCode Code,
    string? Where = null,
    string? Detail = null,
    Exception? Cause = null,
    string? Remedy = null
)
{
    /// <summary>
    /// Another broker's rejection of the credentials, if <see cref="OfBrokers"/> has merged one into this error.
    /// </summary>
    internal Problem? AuthenticationFailure { get; init; }

    internal string Description => Detail ?? Code.DefaultMessage();

    internal bool IsRetriable => Remedy is null && Code.IsRetriable();

    /// <summary>True if a read-only request should be retried, which includes UNKNOWN_SERVER_ERROR.</summary>
    internal bool MayBeTransient => IsRetriable || (Remedy is null && Code == ErrorCode.UnknownServerError);

    /// <summary>Combines the errors of interchangeable brokers. The result is retriable if either error is.</summary>
    internal static Problem OfBrokers(Problem? earlier, Problem later)
    {
        if (earlier is null)
            return later;
        if (earlier.IsRetriable == later.IsRetriable)
            return earlier;
        var (transient, permanent) = later.IsRetriable ? (later, earlier) : (earlier, later);
        var remedy = permanent.Remedy ?? ErrorRemedies.For(permanent.Code);
        return transient with
        {
            Detail = $"{transient.Description} Also failed at {permanent.Where}: {permanent.Description} {remedy}",
            AuthenticationFailure =
                permanent.Code == ErrorCode.SaslAuthenticationFailed ? permanent : transient.AuthenticationFailure,
        };
    }

    /// <summary>
    /// Selects the error to report when all partitions must succeed. A non-retriable error takes precedence.
    /// </summary>
    internal static Problem? OfPartitions(Problem? earlier, Problem? later) =>
        later is null || earlier is { IsRetriable: false } ? earlier : later;

    /// <summary>
    /// Maps both unknown-topic errors to one code, so that applications see the same error whether the request used the
    /// topic's name or its id.
    /// </summary>
    internal static ErrorCode ByName(ErrorCode code) =>
        code is ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId ? ErrorCode.UnknownTopicOrPartition : code;

    /// <summary>Creates the error that a leader returned for one partition.</summary>
    internal static Problem At(TopicPartition partition, ErrorCode code, string leader) =>
        new(code, leader, $"Partition {partition.Topic}-{partition.Partition}: {code.DefaultMessage()}");
}

namespace RaftLog.Client.Connections;

/// <summary>A pending request. The connection completes it exactly once, with a response or a failure.</summary>
internal abstract class PendingCall(ApiKey api, IWireMessage request)
{
    internal ApiKey Api => api;

    internal IWireMessage Request => request;

    internal short Version { get; set; }

    /// <summary>The highest version with the semantics that the caller expects.</summary>
    internal short VersionMax { get; set; } = short.MaxValue;

    internal int CorrelationId { get; set; }

    internal TimeSpan Timeout { get; init; }

    /// <summary>Detects a leader change so that the wait can end early; null to wait for the full timeout.</summary>
    internal ILeaderChangeDetector? LeaderDetector { get; init; }

    /// <summary>
    /// The timestamp at which the call times out. Managed by the connection, like <see cref="CheckAt"/>.
    /// </summary>
    internal long Deadline { get; set; }

    /// <summary>The timestamp of the next check for a timeout or leader change.</summary>
    internal long CheckAt { get; set; }

    /// <summary>True if the caller is no longer waiting.</summary>
    internal virtual bool IsCompleted => false;

    /// <summary>
    /// Takes ownership of the response frame, which has no size prefix. Blocks the reader, so it must be fast and run
    /// no application code.
    /// </summary>
    /// <returns>The continuation for the connection to run.</returns>
    internal abstract IContinuation OnResponse(Payload frame);

    /// <summary>Fails the call because no response will arrive.</summary>
    internal abstract void Fail(Problem problem, bool mayHaveArrived);
}

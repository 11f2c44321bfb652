namespace RaftLog.Client.Tests.Brokers;

/// <summary>What a <see cref="FaultProxy"/> does to a request.</summary>
internal enum Fault
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>The connection is cut, and the broker never sees the request.</summary>
    CutBeforeRequest,

    /// <summary>The broker serves the request; then the connection is cut.</summary>
    CutBeforeAnswer,

    /// <summary>
    /// The broker serves the request; its answer waits for <see cref="FaultProxy.ReleaseHeldResponses"/>.
    /// </summary>
    HoldAnswer,

    /// <summary>
    /// The broker serves the produce request; the client is told that the time for it was over, and that leaves open
    /// whether it was.
    /// </summary>
    AnswerTimedOut,

    /// <summary>The broker never sees the request; the client is told that another one leads.</summary>
    AnswerNotLeader,

    /// <summary>
    /// The broker never sees the request for metadata; the client is told that there is no such topic.
    /// </summary>
    AnswerUnknownTopic,

    /// <summary>
    /// The broker serves the request for metadata; the client is told that each topic's last partition has no leader.
    /// </summary>
    HideLastLeader,
}

namespace RaftLog.Client.Tests.Brokers;

/// <summary>The fault that a <see cref="FaultProxy"/> injects into a request.</summary>
internal enum Fault
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>The connection is cut, and the broker never sees the request.</summary>
    CutBeforeRequest,

    /// <summary>The broker serves the request; then the connection is cut.</summary>
    CutBeforeResponse,

    /// <summary>
    /// The broker serves the request; the response is held until <see cref="FaultProxy.ReleaseHeldResponses"/>.
    /// </summary>
    HoldResponse,

    /// <summary>
    /// The broker serves the produce request; the client gets REQUEST_TIMED_OUT, so the outcome is unknown to it.
    /// </summary>
    RespondTimedOut,

    /// <summary>The broker never sees the request; the client gets NOT_LEADER_OR_FOLLOWER.</summary>
    RespondNotLeader,

    /// <summary>The broker never sees the metadata request; the client gets UNKNOWN_TOPIC_OR_PARTITION.</summary>
    RespondUnknownTopic,

    /// <summary>The broker never sees ConsumerGroupDescribe; the client gets COORDINATOR_LOAD_IN_PROGRESS.</summary>
    RespondLoading,

    /// <summary>
    /// The broker serves the metadata request; the response shows no leader for each topic's last partition.
    /// </summary>
    HideLastLeader,
}

using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Injects request faults for client tests.</summary>
internal interface IRequestFaults
{
    /// <summary>
    /// Returns the fault for a request, or null for none. Called once per request of a supported version, on the
    /// connection's thread.
    /// </summary>
    RequestFault? Next(ApiKey api, string clientId);

    /// <summary>
    /// Returns null unless a test has cut the client off from this API. For a client that is cut off, the request is
    /// not handled and no response is sent. The connection is reset when the returned task completes. Called on any
    /// thread.
    /// </summary>
    Task? CutOff(ApiKey api, string clientId);
}

/// <summary>The fault to inject into one request.</summary>
/// <param name="Error">
/// The error to return without running the handler; <see cref="ErrorCode.None"/> runs the handler.
/// </param>
/// <param name="Delay">
/// The time to delay the finished response, which also delays later responses on the connection.
/// </param>
/// <param name="DropsResponse">True to close the connection instead of responding.</param>
internal sealed record RequestFault(
    ErrorCode Error = ErrorCode.None,
    TimeSpan Delay = default,
    bool DropsResponse = false
);

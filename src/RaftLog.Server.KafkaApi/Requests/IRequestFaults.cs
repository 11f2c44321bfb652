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
    /// Null unless the client is cut off from this API. Otherwise its request is not handled, its response is not sent,
    /// and its connection is reset when the task completes. Called on any thread.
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
/// <param name="LosesAnswer">True to close the connection instead of responding.</param>
internal sealed record RequestFault(
    ErrorCode Error = ErrorCode.None,
    TimeSpan Delay = default,
    bool LosesAnswer = false
);

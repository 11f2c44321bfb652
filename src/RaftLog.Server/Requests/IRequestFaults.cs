using RaftLog.Protocol;

namespace RaftLog.Server.Requests;

/// <summary>What goes wrong with requests because a test of a client wants it to.</summary>
internal interface IRequestFaults
{
    /// <summary>Asked once for each request of a served version when it arrives, on the connection's thread. Null lets it pass.</summary>
    RequestFault? Next(ApiKey api, string clientId);

    /// <summary>
    /// Null unless the client is cut off from this API. Otherwise its request is not handled, its response is not sent, and its connection is reset when the
    /// task completes. Called on any thread.
    /// </summary>
    Task? CutOff(ApiKey api, string clientId);
}

/// <summary>What goes wrong with one request.</summary>
/// <param name="Error">What it is refused with, before anything is done; <see cref="ErrorCode.None"/> has it carried out.</param>
/// <param name="Delay">How long the answer is held back once it is there, and with it all later answers on the connection.</param>
/// <param name="LosesAnswer">The connection is closed in place of the answer.</param>
internal sealed record RequestFault(ErrorCode Error = ErrorCode.None, TimeSpan Delay = default, bool LosesAnswer = false);

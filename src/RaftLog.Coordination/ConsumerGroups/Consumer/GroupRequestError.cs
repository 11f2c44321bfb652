using RaftLog.Protocol;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>The error with which a request is rejected.</summary>
/// <param name="Error">The error code.</param>
/// <param name="Message">The error message, for the client's log.</param>
internal sealed record GroupRequestError(ErrorCode Error, string Message);

using RaftLog.Protocol;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>The error with which a request is rejected.</summary>
internal sealed record GroupRequestError(ErrorCode Error, string Message);

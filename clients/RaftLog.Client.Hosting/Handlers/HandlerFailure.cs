namespace RaftLog.Client.Hosting.Handlers;

/// <summary>A failed attempt at one record.</summary>
/// <param name="Reason">What was thrown.</param>
/// <param name="IsFormat">True when the record cannot be deserialized. It would be the same the next time.</param>
internal sealed record HandlerFailure(Exception Reason, bool IsFormat);

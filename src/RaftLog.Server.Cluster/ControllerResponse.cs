namespace RaftLog.Server.Cluster;

/// <summary>A response from the controller.</summary>
/// <param name="Bytes">The response body.</param>
/// <param name="IsRetried">
/// True when the request was resent because no response arrived. The current or previous controller may already have
/// executed it.
/// </param>
internal readonly record struct ControllerResponse(ReadOnlyMemory<byte> Bytes, bool IsRetried);

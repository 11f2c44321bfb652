using RaftLog.Protocol;

namespace RaftLog.Server.Cluster;

/// <summary>The controller is currently unable to make a decision. Only the request fails, with <c>Error</c>.</summary>
internal sealed class MetadataUnavailableException(ErrorCode error)
    : Exception($"The cluster's metadata cannot be changed on this broker at the moment: {error}.")
{
    /// <summary>The error for the client, such as NOT_CONTROLLER or KAFKA_STORAGE_ERROR (both retriable).</summary>
    internal ErrorCode Error { get; } = error;
}

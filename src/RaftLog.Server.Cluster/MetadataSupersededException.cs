namespace RaftLog.Server;

/// <summary>
/// Fails <c>BrokerServer.Completion</c> when the cluster's metadata was recovered from another broker's data directory
/// (ADR 0030). The host stops this broker and starts it again; the broker then rejoins by itself.
/// </summary>
public sealed class MetadataSupersededException()
    : Exception(
        "The cluster's metadata was recovered from another broker's data directory. Start this broker again: it then rejoins the cluster automatically."
    );

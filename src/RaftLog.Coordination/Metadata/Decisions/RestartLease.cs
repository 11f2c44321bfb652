using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// The permission to stop, which one broker at a time holds (ADR 0046). It ends when the holder registers again, or
/// when it expires.
/// </summary>
public static class RestartLease
{
    /// <summary>Returns a clause that names another broker which may stop at any time; null if there is none.</summary>
    public static string? FindConflict(MetadataImage image, NodeId broker) =>
        image.BrokerInMaintenance() is { IsNone: false } inMaintenance && inMaintenance != broker
            ? $"broker {inMaintenance} is in maintenance mode, and may stop at any time"
        : image.RestartLeaseHolder is { IsNone: false } holder && holder != broker
            ? $"broker {holder} holds the restart lease, and may stop at any time"
        : null;

    /// <summary>Grants the lease, or renews it for its holder.</summary>
    public static Decision<MetadataResult> Grant(MetadataImage image, NodeId broker)
    {
        if (!image.TryGetBroker(broker, out _))
            return ClusterDecisions.NotRegistered(broker);
        return FindConflict(image, broker) is { } conflict
            ? new([], new(ErrorCode.PolicyViolation, conflict))
            : new([new RestartLeaseRecord(broker)], MetadataResult.Done);
    }

    /// <summary>Ends the lease, and returns its former holder; <see cref="NodeId.None"/> if it had none.</summary>
    public static Decision<NodeId> End(MetadataImage image) =>
        new(image.RestartLeaseHolder.IsNone ? [] : [new RestartLeaseRecord(NodeId.None)], image.RestartLeaseHolder);
}

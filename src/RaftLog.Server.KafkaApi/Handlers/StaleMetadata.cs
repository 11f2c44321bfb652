using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>Moves clients off a broker that has lost contact with the controller, or whose disk has failed.</summary>
/// <remarks>
/// Clients request metadata over an existing connection. A client connected only to an isolated broker would never
/// learn of the leaders that the other brokers have elected. Closing that connection makes the client choose among all
/// brokers again (ADR 0008).
/// </remarks>
internal static class StaleMetadata
{
    /// <summary>
    /// The delay before such a connection is closed. It is long enough for one-shot tools to finish. It also limits the
    /// reconnect rate while the whole cluster has no controller.
    /// </summary>
    internal static readonly TimeSpan CloseAfter = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Closes the connection after this response if the client keeps getting errors that newer metadata might resolve.
    /// If there is a controller, other brokers certainly have current metadata, so asking again is reason enough.
    /// </summary>
    internal static void CloseIfClientIsStuck(
        IClusterMetadata cluster,
        TimeProvider time,
        RequestContext context,
        IEnumerable<ErrorCode> errors
    )
    {
        if (!cluster.IsStale || (cluster.Controller.IsNone && !errors.Any(MayBeOutdated)))
            return;
        var since = context.Client.FirstStaleResponse ??= time.GetTimestamp();
        if (time.GetElapsedTime(since) >= CloseAfter)
            context.CloseReason = ConnectionCloseReason.StaleMetadata;
    }

    /// <summary>
    /// Makes the leaders of fetched partitions contact their followers. A quiesced leader (ADR 0010) would otherwise
    /// never step down, and its consumers would get empty responses for as long as the broker is isolated.
    /// </summary>
    internal static void CheckLeaderships(IClusterMetadata cluster, List<FetchTarget> targets)
    {
        if (!cluster.IsStale)
            return;
        foreach (var target in targets)
        {
            if (target.Partition is { Status.IsLeader: true } partition)
                _ = partition.ConfirmReadAsync();
        }
    }

    private static bool MayBeOutdated(ErrorCode error) =>
        error
            is ErrorCode.LeaderNotAvailable
                or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId;
}

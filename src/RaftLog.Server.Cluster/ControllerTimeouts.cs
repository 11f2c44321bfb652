using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Cluster;

/// <summary>Timeouts for client requests to the controller.</summary>
internal static class ControllerTimeouts
{
    /// <summary>
    /// The timeout in milliseconds for requests without a timeout field. Clients wait 30 s by default.
    /// </summary>
    internal const int DefaultMs = 30_000;

    /// <summary>
    /// The maximum wait for new partitions' leaders. A healthy cluster elects them within milliseconds.
    /// </summary>
    internal static readonly TimeSpan LeaderWaitMax = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the smaller of <see cref="LeaderWaitMax"/> and the client's timeout, minus <paramref name="elapsed"/>;
    /// never negative.
    /// </summary>
    internal static TimeSpan RemainingLeaderWait(TimeSpan timeout, TimeSpan elapsed)
    {
        var left = (timeout < LeaderWaitMax ? timeout : LeaderWaitMax) - elapsed;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Returns the request's timeout, or the default if it has none.</summary>
    internal static TimeSpan Of(IWireMessage request) =>
        RequestTimeout.Of(
            request switch
            {
                CreateTopicsRequest r => r.TimeoutMs,
                DeleteTopicsRequest r => r.TimeoutMs,
                CreatePartitionsRequest r => r.TimeoutMs,
                ElectLeadersRequest r => r.TimeoutMs,
                AlterPartitionReassignmentsRequest r => r.TimeoutMs,
                ListPartitionReassignmentsRequest r => r.TimeoutMs,
                UpdateFeaturesRequest r => r.TimeoutMs,
                AddRaftVoterRequest r => r.TimeoutMs,
                _ => DefaultMs,
            }
        );
}

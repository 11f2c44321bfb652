using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster;

/// <summary>Transfers the leadership of partitions led by any broker.</summary>
internal interface ILeadershipTransfers
{
    /// <summary>
    /// Starts all transfers in parallel and waits until each succeeds or fails. A transfer aborts after about one
    /// election timeout.
    /// </summary>
    /// <returns>
    /// Per partition: NONE if the target now leads, PREFERRED_LEADER_NOT_AVAILABLE if it could not take over, or the
    /// error from contacting the leader.
    /// </returns>
    Task<IReadOnlyDictionary<RaftGroupId, ErrorCode>> TransferAsync(
        IReadOnlyCollection<LeadershipTransfer> transfers,
        CancellationToken cancellationToken
    );
}

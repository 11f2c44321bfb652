using RaftLog.Protocol;

namespace RaftLog.Replication.Shares;

/// <summary>The result of an operation on delivery state. The default value is success.</summary>
/// <param name="Error">GROUP_ID_NOT_FOUND means that the partition has no state for the group.</param>
/// <param name="Message">An optional explanation for the client.</param>
public readonly record struct ShareResult(ErrorCode Error, string? Message = null)
{
    /// <summary>The result on a replica that does not lead, or that lost leadership before the commit.</summary>
    public static ShareResult NotLeader => new(ErrorCode.NotLeaderOrFollower);

    /// <summary>True for success.</summary>
    public bool IsOk => Error == ErrorCode.None;
}

namespace RaftLog.Client.Consuming;

/// <summary>
/// The member identity in an offset commit. The coordinator uses it to reject commits from stale members.
/// </summary>
/// <param name="MemberId">The member id; empty for a manual assignment.</param>
/// <param name="Epoch">The member's epoch or generation; -1 without a group.</param>
internal sealed record CommitIdentity(string MemberId, int Epoch)
{
    internal static CommitIdentity NoMember { get; } = new("", -1);
}

using RaftLog.Raft;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that a configuration change is safe (Raft §6): every old quorum must intersect every new quorum.
/// </summary>
internal static class Steps
{
    internal static bool Overlap(RaftConfiguration before, RaftConfiguration after) =>
        Intersect(before.Voters, after.Voters)
        || (before.IsJoint && Intersect(before.OutgoingVoters, after.Voters))
        || (after.IsJoint && Intersect(before.Voters, after.OutgoingVoters));

    private static bool Intersect(IReadOnlyList<Member> left, IReadOnlyList<Member> right)
    {
        var common = left.Count(right.Contains);
        var (needLeft, needRight) = ((left.Count / 2) + 1, (right.Count / 2) + 1);

        // The smallest part of each majority that must come from the common members.
        var fromLeft = Math.Max(0, needLeft - (left.Count - common));
        var fromRight = Math.Max(0, needRight - (right.Count - common));
        return fromLeft + fromRight > common;
    }
}

namespace RaftLog.Simulator;

/// <summary>Seeds that once failed. Every <c>ci</c> run repeats them; add a seed here in the commit that fixes its cause.</summary>
internal static class RegressionSeeds
{
    internal static IReadOnlyList<(ulong Seed, long Events)> All { get; } =
    [
        // Each found a bug that is now in the bug bank.
        (3, 10_000), (26, 10_000), (61, 10_000),

        // A bit flips in the leader's log, and nothing reads it before the replicas are compared at the end.
        (10137, 2000), (10903, 2000),

        // A joint configuration needs the vote of a refilling replica.
        (1848843629000111, 20_000),
    ];
}

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>
/// The product's faults that seeds find, and that are not fixed yet. A violation with one of these causes is counted,
/// and the run continues. Delete a name together with its fault.
/// </summary>
internal static class OpenFaults
{
    /// <summary>
    /// A replaced broker waits for its old session to expire. A controller that is elected again renews that session,
    /// so the start fails as if the old broker were running.
    /// </summary>
    internal const string ReelectionFailsReplacement = "reelection-fails-replacement";
}

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>
/// The product's faults that seeds find, and that are not fixed yet. A violation with one of these causes is counted,
/// and the run continues. Delete a name together with its fault.
/// </summary>
internal static class OpenFaults
{
    /// <summary>
    /// An unclean election aborts a committed transaction, although the survivor has all its records.
    /// </summary>
    internal const string ElectionAbortsAcknowledgedCommit = "election-aborts-acknowledged-commit";

    /// <summary>
    /// After an unclean election of <c>__transaction_state</c>, a transaction stays open in <c>__consumer_offsets</c>.
    /// Its group cannot fetch offsets, and the cluster is reported as healthy.
    /// </summary>
    internal const string CoordinatorElectionBlocksGroup = "coordinator-election-blocks-group";

    /// <summary>
    /// After an election or a restore, a removed member commits its old position, and the group skips records.
    /// </summary>
    internal const string RemovedMemberCommitsOldOffset = "removed-member-commits-old-offset";

    /// <summary>
    /// A replaced broker waits for its old session to expire. A controller that is elected again renews that session,
    /// so the start fails as if the old broker were running.
    /// </summary>
    internal const string ReelectionFailsReplacement = "reelection-fails-replacement";

    /// <summary>
    /// A forced promotion while partitions have no leader leaves offsets below the log start without a warning.
    /// </summary>
    internal const string LeaderlessPromotionKeepsLowOffset = "leaderless-promotion-keeps-low-offset";

    /// <summary>
    /// An unclean election takes a deposed leader's uncommitted tail for shared history. It reports too little loss,
    /// and groups skip that tail.
    /// </summary>
    internal const string ElectionTrustsUncommittedTail = "election-trusts-uncommitted-tail";
}

namespace RaftLog.Simulator;

/// <summary>
/// Seeds that once failed. Every <c>ci</c> run repeats them; add a seed here in the commit that fixes its cause.
/// </summary>
internal static class RegressionSeeds
{
    internal static IReadOnlyList<(ulong Seed, long Events)> All { get; } =
    [
        // Each found a bug that is now in the bug bank.
        (3, 10_000),
        (26, 10_000),
        (61, 10_000),
        // A bit flips in the leader's log, and nothing reads it before the replicas are compared at the end.
        (10137, 2000),
        (10903, 2000),
        // A joint configuration needs the vote of a refilling replica.
        (1848843629000111, 20_000),
        // Nothing is committed or reported yet, and the vote of a refilling replica is needed.
        (1000093, 300),
        (1000425, 300),
        // The only copy of an entry that the witness acknowledged is corrupt, so the group needs the operator.
        (1000673, 300),
        // A witness has committed entries that all replicas have lost, and the new leader's log is shorter.
        (1000776, 300),
        // A restored disk has forgotten its vote, and votes again in a unanimous election of the same term.
        (3000060, 300),
        (3001012, 300),
        (3001088, 300),
        (3001169, 300),
        (3001481, 300),
        // The last late message starts an election just as the cluster has converged.
        (3000848, 300),
        // Healing ends a leader's long pause, but its ticks stay deferred.
        (2000157, 300),
        // In memory mode, an entry is corrupt on one of two voters and a power cut takes it from the other, so the
        // group needs the operator.
        (7001261, 2000),
        // A late response carries an outdated suspect state, and the leader never adds the replica back to the ISR.
        (7005775, 2000),
        // A disk is rolled back while an entry is on its way to the witness, so the next leader reports a possible
        // loss.
        (7005983, 2000),
        // A restored replica has forgotten a candidacy that reached no peer, is refilled in the previous term, and
        // votes for another candidate.
        (7008427, 2000),
        // After a restart, a delayed message commits the log only up to an index before a trim that has already deleted
        // segments.
        (9102607, 2000),
        (9108299, 2000),
        // Reports of lost messages multiply while a leader is cut off.
        (9102288, 2000),
        // In memory mode, power cuts lose a trim that some replicas have applied, and another replica still has the
        // records.
        (9106771, 2000),
        (9100049, 2000),
        // A follower acknowledges an entry and is rolled back, the witness then commits it, and the leader loses power
        // before its own fsync.
        (9203509, 2000),
        // The new leader's only copy of an uncommitted entry is corrupt, so no follower can catch up.
        (9204120, 2000),
        // A follower's log is as long as the new leader's, but its last entry has not been replaced yet.
        (9308787, 2000),
        // A fault picks a node whose disk has just lost power.
        (9308993, 2000),
        // The lowest seed broker is wiped while another copies its formation, and then starts a second formation.
        (9308962, 2000),
        // The fsync that records the end of a refill fails, so a power cut brings the refill back.
        (9309301, 2000),
        // A pause defers a leadership transfer request until after its node has restarted and the cluster has
        // converged.
        (9402592, 2000),
        // The state journal fails, and no replica notices until after the faults have been healed.
        (9504501, 2000),
        // A corrupt WAL leaves a corrupt range that is still being repaired when the replica has caught up.
        (1753911403000143, 2000),
        // In memory mode, one of two voters has compacted entries that the next leader has lost.
        (10000000000000915, 2000),
        // A full tiered leader applies an uncommitted trim that covers the start of an open transaction.
        (10000000000000440, 20_000),
        // The final read of a tiered log waits behind 200 consumers that share a cache of five blocks.
        (10000000045678321, 20_000),
        // Read errors at startup hide the chain seed of a sealed segment, whose intact entries then seem corrupt.
        (5000000000000045, 5000),
        // A hung disk delays the write that would show free space.
        (5000000000000029, 20_000),
        // Compaction skips a segment after read errors.
        (5000000000000046, 20_000),
        // A segment header stays unreadable through all retries of the scrub.
        (5000000000001389, 20_000),
        // A refill after read errors coincides with a rolled-back disk, so suspect replicas elect the leader.
        (6579960833000222, 20_000),
        (6579960833000289, 20_000),
        // A read error hides the truncation point, and the truncated entries become readable again.
        (6357584167000034, 20_000),
        (6357584167000389, 20_000),
        // A read error in the header of an empty last segment passes for a lost tail, and makes the replica a suspect.
        (8605520841000076, 20_000),
        // A read error hides the entry that adds a sole voter's learner.
        (5767817294000294, 20_000),
        // A read error hides a membership change of the only full replica, which has not reported it yet.
        (5397180369000018, 20_000),
        // A power cut loses a trim that the leader has announced to a full follower.
        (8318805647000395, 20_000),
        // A leader counts its healed disk as full, and the cluster converges between two attempts to hand over.
        (9031400945000069, 20_000),
        // A paused leader counts the acknowledgement of a replica that read errors have since taken offline.
        (5000000665100443, 20_000),
        // A slow flush from the fault phase makes the leader's disk count as failed after the cluster has converged.
        (5000001033752120, 20_000),
        // A leader lacks its oldest segments, in which a transaction is open.
        (5000000104031080, 20_000),
        // A segment's creation fails before its folder is synced, and the replica reopens with a corrupt range.
        (5178853674000364, 20_000),
        // After a failed fsync, read errors keep recovery from rewriting the cached entries.
        (6046687649000259, 20_000),
        // A corrupt header hides the start of a term, and the replica becomes the leader of an empty witness.
        (10000000965243548, 20_000),
        // A corrupt WAL leaves a corrupt range, which hides the only batch of an open transaction.
        (6050387636000068, 20_000),
        (6050387636000224, 20_000),
    ];

    /// <summary>Seeds whose two runs once differed.</summary>
    internal static IReadOnlyList<ulong> Replays { get; } =
    [
        // Two logs in memory mode start their background fsyncs in the same tick.
        3947269729000006,
        3947269729000018,
    ];
}

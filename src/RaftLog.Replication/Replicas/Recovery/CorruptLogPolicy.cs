using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>Decides at startup whether a corrupt log is used anyway, quarantined or kept closed.</summary>
/// <param name="initial">The members the group was created with.</param>
/// <param name="reported">
/// The membership reported by a leader or known before reopening; null if neither exists.
/// </param>
/// <param name="self">The replica.</param>
internal sealed class CorruptLogPolicy(RaftConfiguration initial, ReportedMembers? reported, Member self)
{
    /// <summary>Opens the log despite its corruption.</summary>
    /// <param name="open">Opens the log with the given corruption tolerance.</param>
    /// <param name="corruption">The corruption that prevented a normal open.</param>
    /// <returns>
    /// The log, closed and marked corrupt if it must not be used. It still has the configurations that were readable.
    /// </returns>
    internal RecoveredLog Open(Func<CorruptionTolerance, RecoveredLog> open, LogCorruption corruption)
    {
        var log = open(CorruptionTolerance.KeepTail);

        // A replica that lost its log tail may have acknowledged the lost entries, and could help elect a leader that
        // lacks them. A group's only replica continues after the lost range. A replica with peers drops the tail and
        // continues as a suspect. It keeps the rest of its log because the other replicas may have lost their tails
        // too, and then the longest remaining log must win.
        if (log.Log.Corruption is { Kind: not CorruptionKind.UnreadableEnd })
        {
            var tolerance = IsAlone(log) ? CorruptionTolerance.ContinueAfterLostTail : CorruptionTolerance.DiscardTail;
            log.Log.Discard();
            log = open(tolerance);
        }

        // The only full replica cannot fetch a hidden membership change, and its next snapshot would make the obsolete
        // membership permanent. If the group has a witness or a learner, it waits for a read error to pass.
        if (
            log is { Log.Corruption: null, UnreadableConfiguration: { } unreadable }
            && IsAlone(log)
            && HasOtherMembers(log)
        )
            return Close(log, unreadable);

        if (log.Log.Corruption is null && (log.HasDiscardedTail || KnowsMembers(log)))
            return log;

        // Repair the range that keeps the log closed. Other corruption may need a leader.
        return Close(log, log.SkippedRanges.FirstOrDefault(static range => range.MayHideConfiguration) ?? corruption);
    }

    /// <summary>
    /// Reads only the membership and closes the log. Used for state machines that cannot tolerate missing entries.
    /// </summary>
    /// <param name="open">Opens the log with the given corruption tolerance.</param>
    /// <param name="corruption">The corruption that prevented a normal open.</param>
    internal RecoveredLog CloseForRepair(Func<CorruptionTolerance, RecoveredLog> open, LogCorruption corruption)
    {
        var log = open(CorruptionTolerance.KeepTail);

        // A lost tail with a known end becomes a corrupt range, which other replicas can supply without a leader.
        if (log.Log.Corruption is { Kind: CorruptionKind.Missing, NextIndex.Value: > 0 } && !IsAlone(log))
        {
            log.Log.Discard();
            log = open(CorruptionTolerance.ContinueAfterLostTail);
        }

        return Close(log, corruption);
    }

    /// <summary>True if the log is closed for corruption that another replica's entries can replace.</summary>
    internal bool MayBeRepaired(RecoveredLog log) =>
        log is { HasSegments: true, Log: { Corruption: { } corruption, Repairer.IsAvailable: true } }
        && RangeRepair.Handles(corruption)
        && !IsAlone(log);

    /// <summary>True if the other replicas can refill this replica, so its log may be quarantined.</summary>
    internal bool MayBeRefilled(RecoveredLog log) =>
        log.HasSegments
            ? RedundancyCheck.OthersFormMajority(Members(log), self)
            : RedundancyCheck.HasOtherCopies(Members(log), self); // no segments remain, so no data can be lost

    /// <summary>
    /// Closes a corrupt log. A log that recovery could read to its end can be repaired while it is closed.
    /// </summary>
    private static RecoveredLog Close(RecoveredLog log, LogCorruption corruption)
    {
        if (log.Log.Corruption is null)
            log.Log.Repairer.CloseLog(corruption);
        else
            log.Log.Discard();
        return log;
    }

    /// <summary>Returns the membership from the log, or the reported membership if the log may lack it.</summary>
    private RaftConfiguration Members(RecoveredLog log)
    {
        var (known, reportedMembers) = (Newest(log), reported?.NotBefore(log));
        return (log.MayLackConfiguration ? reportedMembers ?? known : known ?? reportedMembers) ?? initial;
    }

    /// <summary>True if no other voter is a full replica.</summary>
    private bool IsAlone(RecoveredLog log) =>
        !AnyMembership(log, members => RedundancyCheck.HasOtherCopies(members, self));

    /// <summary>True if the group has another member, which may be a witness or a learner.</summary>
    private bool HasOtherMembers(RecoveredLog log) =>
        AnyMembership(log, members => members.HasOthersThan(self.Node) || members.Learners.Count > 0);

    /// <summary>Tests both the log's membership and the reported one, because either may be stale.</summary>
    private bool AnyMembership(RecoveredLog log, Func<RaftConfiguration, bool> predicate) =>
        predicate(Newest(log) ?? initial) || (reported?.NotBefore(log) is { } members && predicate(members));

    /// <summary>
    /// False if the corruption may hide a membership change, since the replica would then hold elections with obsolete
    /// voters. A sole replica is exempt.
    /// </summary>
    private bool KnowsMembers(RecoveredLog log) => !log.MayLackConfiguration || IsAlone(log);

    private static RaftConfiguration? Newest(RecoveredLog log) =>
        log.Configurations.Count > 0
        && RaftConfiguration.TryRead(log.Configurations[^1].Bytes.Span, out var configuration)
            ? configuration
            : null;
}

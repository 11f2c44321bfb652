using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>Decides at a start what becomes of a log that is damaged: it may be used in spite of that, or be set aside, or stay closed.</summary>
/// <param name="initial">The members the group was created with.</param>
/// <param name="reported">What a leader has reported, or this replica knew a moment ago; null when nobody has.</param>
/// <param name="self">The replica.</param>
internal sealed class DamagedLog(RaftConfiguration initial, ReportedMembers? reported, Member self)
{
    /// <summary>Opens the log in spite of its damage.</summary>
    /// <param name="open">Opens it, passing over so much.</param>
    /// <param name="damage">Why it was refused.</param>
    /// <returns>Closed and still damaged when it is not to be used like that. It knows the members all the same, as far as it reads back.</returns>
    internal RecoveredLog Open(Func<DamageTolerance, RecoveredLog> open, LogDamage damage)
    {
        var log = open(DamageTolerance.KeepsEnd);

        // Who has lost the end may have acknowledged it, and would help to elect a leader without it. One that decides alone goes on behind it. The others may
        // have lost theirs as well, and then the longest that is left is the best there is: this one goes on without the end, and under suspicion.
        if (log.Log.Damage is { Kind: not DamageKind.UnreadableEnd })
        {
            var tolerance = IsAlone(log) ? DamageTolerance.GoesOnBehindEnd : DamageTolerance.GivesUpEnd;
            log.Log.Discard();
            log = open(tolerance);
        }

        if (log.Log.Damage is null && (log.HasGivenUpEnd || KnowsMembers(log))) return log;
        return Close(log, damage);
    }

    /// <summary>For a state that cannot do without any entry: the log is not to be used, and says who the members are.</summary>
    /// <param name="open">Opens it, passing over so much.</param>
    /// <param name="damage">Why it was refused.</param>
    internal static RecoveredLog AskForMembers(Func<DamageTolerance, RecoveredLog> open, LogDamage damage) => Close(open(DamageTolerance.KeepsEnd), damage);

    /// <summary>True when the others can fill the replica again: then its log may be set aside.</summary>
    internal bool MayBeFilled(RecoveredLog log) => log.HasSegments
        ? OtherCopies.AreMajority(Members(log), self)
        : OtherCopies.Exist(Members(log), self); // with nothing left of it there is nothing to keep

    /// <summary>A log that recovery could read to its end can be repaired while it is closed.</summary>
    private static RecoveredLog Close(RecoveredLog log, LogDamage damage)
    {
        if (log.Log.Damage is null) log.Log.Repairer.CloseLog(damage);
        else log.Log.Discard();
        return log;
    }

    /// <summary>By the log itself; where it does not say, by what was reported.</summary>
    private RaftConfiguration Members(RecoveredLog log)
    {
        var (known, told) = (Newest(log), reported?.NotBefore(log));
        return (log.MayLackConfiguration ? told ?? known : known ?? told) ?? initial;
    }

    /// <summary>By the log and by what was reported, since the newest change may be in neither.</summary>
    private bool IsAlone(RecoveredLog log) =>
        !OtherCopies.Exist(Newest(log) ?? initial, self) && (reported?.NotBefore(log) is not { } told || !OtherCopies.Exist(told, self));

    /// <summary>
    /// A change of the members may be among what does not read back. Whoever missed one would hold elections with those of before, unless there is nobody
    /// else by any account.
    /// </summary>
    private bool KnowsMembers(RecoveredLog log) => !log.MayLackConfiguration || IsAlone(log);

    private static RaftConfiguration? Newest(RecoveredLog log) =>
        log.Configurations.Count > 0 && RaftConfiguration.TryRead(log.Configurations[^1].Bytes.Span, out var configuration) ? configuration : null;
}

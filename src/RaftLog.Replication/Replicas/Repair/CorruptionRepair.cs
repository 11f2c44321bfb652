using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Decides between a repair and a refill of a corrupt log. The replica stays in use while <see cref="RangeRepair"/>
/// replaces corrupt segments. Other corruption needs a refill: the log is quarantined once another replica leads and a
/// majority without this replica has every entry (<see cref="RedundancyProbe"/>). Used only on the pump unless noted.
/// </summary>
internal sealed class CorruptionRepair(
    RaftNode node,
    ReplicatedLog log,
    RecoveredReplica recovered,
    ClosedLog closed,
    RangeRepair ranges,
    RedundancyProbe probe,
    Func<NodeId, bool> isAlive,
    ILogger logger
)
{
    /// <summary>The maximum number of corrupt locations to log per replica.</summary>
    private const int LoggedPositionsMax = 100;

    private readonly IReadOnlyList<LogCorruption> _skippedRanges = recovered.SkippedRanges;
    private readonly HashSet<(string Path, long Position)> _loggedPositions = [];

    // The first skipped range counts as needing a refill, until Started filters out the repairable ranges.
    private volatile LogCorruption? _corruption = recovered.SkippedRanges is [var first, ..] ? first : null;
    private volatile bool _isOnlyCopy;
    private RaftConfiguration? _members;

    /// <summary>The first known corruption, or null. Thread-safe.</summary>
    internal LogCorruption? Detected => _corruption ?? (closed.IsClosed ? null : ranges.Corruption);

    /// <summary>True if no other member stores records. Thread-safe.</summary>
    internal bool IsOnlyCopy => _isOnlyCopy;

    /// <summary>False while the replica is waiting to be refilled.</summary>
    internal bool MayQuiesce =>
        _corruption is null || !RedundancyCheck.OthersFormMajority(node.Configuration, node.Self());

    /// <summary>True if another replica leads and the other live voters form a majority.</summary>
    private bool MayGoOffline =>
        !node.IsLeader
        && !node.LeaderId.IsNone
        && RedundancyCheck.OthersFormMajority(node.Configuration, node.Self(), isAlive);

    /// <summary>
    /// True if a majority without this replica has every committed entry. Never true for a suspect, which may have
    /// acknowledged entries beyond its current log end.
    /// </summary>
    private bool IsDispensable => !node.IsSuspect && node.CommitIndex > node.AckableIndex;

    /// <summary>True if no other source has the start of a corrupt range. Thread-safe.</summary>
    /// <param name="isUploaded">True if the object store has the range.</param>
    internal bool IsLost(LogCorruption corruption, bool isUploaded) =>
        (_isOnlyCopy && !isUploaded) || ranges.IsLost(corruption);

    /// <summary>
    /// True if a log that was redundant in an earlier term still is: no unclean election has followed, and either the
    /// refill has finished, or the others have a live leader and a majority.
    /// </summary>
    internal bool IsStillRedundant(Term provedIn) =>
        Detected is null && !node.Term.IsInOtherHistoryThan(provedIn) && (!node.IsSuspect || MayGoOffline);

    /// <summary>Reports the corruption found during recovery. Called when the replica starts.</summary>
    internal void Started()
    {
        foreach (var corruption in _skippedRanges)
            Found(corruption);
        _corruption = _skippedRanges.FirstOrDefault(corruption => !RangeRepair.Handles(corruption));
    }

    /// <summary>Logs newly found corruption and schedules a repair or refill.</summary>
    internal void Found(LogCorruption corruption)
    {
        RefreshMembers();
        if (_loggedPositions.Count < LoggedPositionsMax && _loggedPositions.Add((corruption.Path, corruption.Position)))
            Log.ReplicaDamagedInUse(logger, log.Name, corruption.ToString(), DescribeConsequence(corruption));
        if (RangeRepair.Handles(corruption))
            ranges.Add(corruption);
        else
            RequireRefill(corruption);

        // Wake a quiesced leader so that it can transfer leadership.
        if (node.IsLeader)
            node.Wake();
    }

    /// <summary>Records corruption that only a full refill can repair.</summary>
    internal void RequireRefill(LogCorruption corruption)
    {
        if (!closed.IsClosed)
            _corruption ??= corruption;
    }

    /// <summary>Called on each tick while the group is awake.</summary>
    internal void Ticked()
    {
        if (_corruption is null || !MayGoOffline)
            probe.End();
        else if (probe.Tick(node.Configuration))
            node.RequestEntry();
        if (probe.TakeReleased() is var (last, term, generation))
            node.EntriesAckable(last, term, generation);
    }

    /// <summary>Passes a flush completion to the Raft core, unless the probe withholds it.</summary>
    internal void EntriesAckable(LogIndex last, Term term, long generation)
    {
        if (!probe.Withholds(last, term, generation))
            node.EntriesAckable(last, term, generation);
    }

    /// <summary>Returns the corruption for which the replica must now stop and be refilled, or null.</summary>
    internal LogCorruption? RoundEnded()
    {
        RefreshMembers();

        // Retention or DeleteRecords may have removed the corrupt range. Later reads will find any other corruption.
        if (_corruption is { } known && log.Store.FirstIndex > known.Index && log.Store.FirstIndex >= known.NextIndex)
            _corruption = null;
        return _corruption is not null && IsDispensable && MayGoOffline ? _corruption : null;
    }

    /// <summary>
    /// Handles a message received while stopped. A closed replica does not vote, so any leader has every committed
    /// entry. The log may therefore be quarantined if the repair fails.
    /// </summary>
    /// <returns>The corruption for which the replica must now be refilled, or null.</returns>
    internal LogCorruption? OnMessageWhileStopped(in RaftMessage message)
    {
        if (!closed.IsWaiting)
            return null;
        ranges.AddSource(new Member(message.From, message.FromReplica));
        closed.HasLeaderContact = closed.AwaitsLeader && !ranges.MaySucceed && IsFromCurrentLeader(message);
        return closed.HasLeaderContact ? log.Store.Corruption : null;
    }

    /// <summary>False if the sender went down while the message was in flight.</summary>
    private bool IsFromCurrentLeader(in RaftMessage message) =>
        message.IsFromLeader()
        && message.Term >= node.Term
        && !message.Term.IsInOtherHistoryThan(node.Term)
        && (message.ToReplica == Guid.Empty || message.ToReplica == node.ReplicaUuid)
        && isAlive(message.From);

    /// <summary>
    /// Keeps <c>_isOnlyCopy</c> current, because readers check it before the pump learns of the corruption.
    /// </summary>
    private void RefreshMembers()
    {
        if (ReferenceEquals(_members, node.Configuration))
            return;
        _members = node.Configuration;
        _isOnlyCopy = !RedundancyCheck.HasOtherCopies(_members, node.Self());
    }

    private string DescribeConsequence(LogCorruption corruption)
    {
        if (_isOnlyCopy)
            return "There is no other copy. All other records are served";
        if (RangeRepair.Handles(corruption))
            return "The entries are being fetched from another replica";
        return RedundancyCheck.OthersFormMajority(node.Configuration, node.Self())
            ? "The replica stays online until another replica is the leader and the others have every entry. It is then refilled from the leader"
            : "The replica stays online because the other replicas do not form a majority";
    }
}

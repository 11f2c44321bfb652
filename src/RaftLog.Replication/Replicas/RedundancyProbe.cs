using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Tests whether the other replicas have all committed entries, by briefly withholding this replica's acknowledgements.
/// If an entry commits anyway, a majority without this replica has that entry and all earlier entries. Used only on the
/// pump.
/// </summary>
/// <remarks>
/// Two replicas can never both discard their logs, each relying on the other's copy. A replica may discard its log only
/// after a commit without it, and that commit needs an acknowledgement from the other replica or from enough further
/// replicas. Writes stall if too few replicas acknowledge them. An attempt lasts at most one election timeout (two with
/// a witness), and the backoff between attempts doubles.
/// </remarks>
internal sealed class RedundancyProbe(RaftReplica replica, IRandom random)
{
    /// <summary>
    /// The longest pause between attempts, as a multiple of <see cref="ReplicaSettings.RebalanceTicks"/>: five minutes.
    /// </summary>
    private const int BackoffIntervalsMax = 60;

    private readonly RaftNode _node = replica.Node;
    private readonly int _electionTimeoutTicks = replica.Settings.Raft.ElectionTimeoutTicks;
    private (LogIndex Last, Term Term, long Generation)? _withheld;
    private bool _isInProgress;
    private long _ticks;
    private long _dueAt = -1;
    private int _pauseTicks;

    /// <summary>
    /// True if a majority without this replica has every committed entry. Never true for a suspect, which may have
    /// acknowledged entries beyond its current log end.
    /// </summary>
    internal bool IsDispensable => !_node.IsSuspect && _node.CommitIndex > _node.AckableIndex;

    private int TicksMax =>
        _node.Configuration.AllMembers().Any(static member => member.IsWitness)
            ? 2 * _electionTimeoutTicks // the leader uses a witness only after full replicas lag
            : _electionTimeoutTicks;

    /// <summary>Called on each tick while the test is needed.</summary>
    internal void Ticked()
    {
        _ticks++;
        if (_dueAt < 0)
        {
            // Add jitter: if two replicas withheld acknowledgements at the same time, nothing would commit.
            _pauseTicks = _electionTimeoutTicks;
            _dueAt = _ticks + random.Next(Math.Max(1, _electionTimeoutTicks / 2));
        }

        if (_ticks < _dueAt)
            return;
        if (_isInProgress)
            End();
        else
            Begin();
    }

    /// <summary>
    /// Withholds a flush completion during an attempt. Returns false if the caller should pass it to the core.
    /// </summary>
    internal bool Withholds(LogIndex last, Term term, long generation)
    {
        if (_isInProgress)
            _withheld = (last, term, generation);
        return _isInProgress;
    }

    /// <summary>Ends the attempt and acknowledges the withheld entries.</summary>
    internal void End()
    {
        if (!_isInProgress)
            return;
        _isInProgress = false;
        _pauseTicks = Math.Min(_pauseTicks * 2, replica.Settings.RebalanceTicks * BackoffIntervalsMax);
        _dueAt = _ticks + _pauseTicks + random.Next(_pauseTicks);
        if (_withheld is not { } report)
            return;
        _withheld = null;
        _node.EntriesAckable(report.Last, report.Term, report.Generation);
    }

    private void Begin()
    {
        _isInProgress = true;
        _dueAt = _ticks + TicksMax;
        _node.RequestEntry();
    }
}

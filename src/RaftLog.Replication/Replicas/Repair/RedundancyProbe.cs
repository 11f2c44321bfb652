using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Tests whether the other replicas have all committed entries, by briefly withholding this replica's acknowledgements.
/// If an entry commits anyway, a majority without this replica has that entry and all earlier entries. It only takes
/// values and returns decisions. Not thread-safe.
/// </summary>
/// <remarks>
/// Two replicas can never both discard their logs, each relying on the other's copy. A replica may discard its log only
/// after a commit without it, and that commit needs an acknowledgement from the other replica or from enough further
/// replicas. Writes stall if too few replicas acknowledge them. An attempt lasts at most one election timeout (two with
/// a witness), and the backoff between attempts doubles.
/// </remarks>
internal sealed class RedundancyProbe(ReplicaSettings settings, IRandom random)
{
    /// <summary>
    /// The longest pause between attempts, as a multiple of <see cref="ReplicaSettings.RebalanceTicks"/>: five minutes.
    /// </summary>
    private const int BackoffIntervalsMax = 60;

    private readonly int _electionTimeoutTicks = settings.Raft.ElectionTimeoutTicks;
    private (LogIndex Last, Term Term, long Generation)? _withheld;
    private bool _isInProgress;
    private long _ticks;
    private long _dueAt = -1;
    private int _pauseTicks;

    /// <summary>
    /// Called on each tick while the test is needed. Returns true when an attempt begins, which needs a new entry.
    /// </summary>
    internal bool Tick(RaftConfiguration members)
    {
        _ticks++;
        if (_dueAt < 0)
        {
            // Add jitter: if two replicas withheld acknowledgements at the same time, nothing would commit.
            _pauseTicks = _electionTimeoutTicks;
            _dueAt = _ticks + random.Next(Math.Max(1, _electionTimeoutTicks / 2));
        }

        if (_ticks < _dueAt)
            return false;
        if (_isInProgress)
        {
            End();
            return false;
        }

        // The leader uses a witness only after full replicas lag.
        var timeouts = members.AllMembers().Any(static member => member.IsWitness) ? 2 : 1;
        _dueAt = _ticks + (timeouts * _electionTimeoutTicks);
        return _isInProgress = true;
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

    /// <summary>Ends any attempt, and backs off.</summary>
    internal void End()
    {
        if (!_isInProgress)
            return;
        _isInProgress = false;
        _pauseTicks = Math.Min(_pauseTicks * 2, settings.RebalanceTicks * BackoffIntervalsMax);
        _dueAt = _ticks + _pauseTicks + random.Next(_pauseTicks);
    }

    /// <summary>Returns the last flush completion that an ended attempt has withheld, once.</summary>
    internal (LogIndex Last, Term Term, long Generation)? TakeReleased()
    {
        if (_isInProgress)
            return null;
        (var released, _withheld) = (_withheld, null);
        return released;
    }
}

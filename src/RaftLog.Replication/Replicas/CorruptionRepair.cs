using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Handles a replica with a corrupt log. The replica stays in use while <see cref="RangeRepair"/> replaces corrupt
/// segments. Other corruption needs a refill: the log is quarantined once another replica leads and a majority without
/// this replica has every entry (<see cref="RedundancyProbe"/>). Used only on the pump unless noted.
/// </summary>
internal sealed class CorruptionRepair
{
    /// <summary>The maximum number of corrupt locations to log per replica.</summary>
    private const int LoggedPositionsMax = 100;

    private readonly RaftReplica _replica;
    private readonly ReplicationServices _services;
    private readonly Func<NodeId, bool> _isAlive;
    private readonly RedundancyProbe _redundancyProbe;
    private readonly IReadOnlyList<LogCorruption> _skippedRanges;
    private readonly ReportedMembers? _reported;
    private readonly PartitionLog? _failed;
    private readonly bool _mayLackConfiguration;
    private readonly bool _awaitsLeader;
    private readonly HashSet<(string Path, long Position)> _loggedPositions = [];
    private volatile LogCorruption? _corruption;
    private volatile bool _isOnlyCopy;
    private RaftConfiguration? _members;
    private bool _hasLeaderContact;

    /// <param name="replica">The replica.</param>
    /// <param name="services">The services shared by all replicas.</param>
    /// <param name="recovered">The result of log recovery.</param>
    internal CorruptionRepair(RaftReplica replica, ReplicationServices services, RecoveredReplica recovered)
    {
        (_replica, _services, _skippedRanges, _awaitsLeader) = (
            replica,
            services,
            recovered.SkippedRanges,
            recovered.AwaitsLeader
        );
        IsClosed = recovered.AwaitsLeader || recovered.AwaitsRepair;
        (_reported, _failed, _mayLackConfiguration) = (
            recovered.Reported,
            recovered.Failed,
            recovered.MayLackConfiguration
        );
        // Treat the first skipped range as needing a refill, until Started filters out the repairable ranges.
        _corruption = _skippedRanges.Count > 0 ? _skippedRanges[0] : null;
        _isAlive = services.Liveness.IsAlive;
        _redundancyProbe = new RedundancyProbe(replica, services.Random);
    }

    /// <summary>The first known corruption, or null. Thread-safe.</summary>
    internal LogCorruption? Detected => _corruption ?? (IsClosed ? null : _replica.Repair.Corruption);

    /// <summary>True while the replica is closed because of a corrupt segment that can be repaired.</summary>
    internal bool IsClosedForRepair =>
        IsClosed
        && _replica.Health == ReplicaHealth.Damaged
        && !_hasLeaderContact
        && _replica.Store.Repairer.IsAvailable
        && _replica.Store.Corruption is { } corruption
        && RangeRepair.Handles(corruption);

    /// <summary>True if no other voter stores records. Thread-safe.</summary>
    internal bool IsOnlyCopy => _isOnlyCopy;

    /// <summary>True if the log is unusable until it is repaired or refilled. Thread-safe.</summary>
    internal bool IsClosed { get; }

    /// <summary>
    /// True if the log is unusable because of a read error that may be transient. Opening is retried until another
    /// replica leads.
    /// </summary>
    internal bool MayRecover => IsClosed && _replica.Store.Corruption is { Kind: CorruptionKind.UnreadableEnd };

    /// <summary>
    /// The membership to use when reopening the log. A closed replica only has the reported membership.
    /// </summary>
    internal ReportedMembers? KnownMembers =>
        IsClosed ? _reported : new ReportedMembers(_replica.Node.Configuration, _replica.Node.ConfigurationIndex);

    /// <summary>
    /// The log whose fsync and failure state is used when reopening. If this replica stayed closed, it is the earlier
    /// log instance that failed.
    /// </summary>
    internal PartitionLog LastOpenLog => IsClosed && _failed is not null ? _failed : _replica.Store;

    /// <summary>False while the replica is waiting to be refilled.</summary>
    internal bool MayQuiesce =>
        _corruption is null || !RedundancyCheck.OthersFormMajority(_replica.Node.Configuration, Self);

    /// <summary>True if another replica leads and the other live voters form a majority.</summary>
    private bool MayGoOffline
    {
        get
        {
            var node = _replica.Node;
            return !node.IsLeader
                && !node.LeaderId.IsNone
                && RedundancyCheck.OthersFormMajority(node.Configuration, Self, _isAlive);
        }
    }

    private Member Self => new(_replica.Node.SelfId, _replica.Node.ReplicaUuid);

    /// <summary>Reports the corruption found during recovery. Called when the replica starts.</summary>
    internal void Started()
    {
        foreach (var corruption in _skippedRanges)
            Found(corruption);
        _corruption = _skippedRanges.FirstOrDefault(corruption => !IsRepairable(corruption));
    }

    /// <summary>Starts the repair of a replica that starts with <see cref="IsClosedForRepair"/> set.</summary>
    internal void StartedClosed() => _replica.Repair.Add(_replica.Store.Corruption!);

    /// <summary>Logs newly found corruption and schedules a repair or refill.</summary>
    internal void Found(LogCorruption corruption)
    {
        _replica.CheckOnPump();
        RefreshMembers();
        if (_loggedPositions.Count < LoggedPositionsMax && _loggedPositions.Add((corruption.Path, corruption.Position)))
            Log.ReplicaDamagedInUse(
                _services.Logger,
                _replica.Name,
                corruption.ToString(),
                DescribeConsequence(corruption)
            );
        if (IsRepairable(corruption))
            _replica.Repair.Add(corruption);
        else
            RequireRefill(corruption);

        // Wake a quiesced leader so that it can transfer leadership.
        if (_replica.Node.IsLeader)
            _replica.Node.Wake();
    }

    /// <summary>Records corruption that only a full refill can repair.</summary>
    internal void RequireRefill(LogCorruption corruption)
    {
        if (IsClosed)
            return;
        _corruption ??= corruption;
        if (!MayQuiesce)
            _replica.Node.Wake();
    }

    /// <summary>Called on each tick while the group is awake.</summary>
    internal void Ticked()
    {
        if (_corruption is not null && MayGoOffline)
            _redundancyProbe.Ticked();
        else
            _redundancyProbe.End();
    }

    /// <summary>Returns true if a flush completion must be withheld from the Raft core.</summary>
    internal bool Withholds(LogIndex last, Term term, long generation) =>
        _redundancyProbe.Withholds(last, term, generation);

    /// <summary>Starts the refill if it has become safe. Called at the end of each pump round.</summary>
    internal void RoundEnded()
    {
        RefreshMembers();
        if (_corruption is not { } corruption)
            return;
        if (_replica.Store.FirstIndex > corruption.Index && _replica.Store.FirstIndex >= corruption.NextIndex)
        {
            // Retention or DeleteRecords removed the corrupt range. Later reads will find any other corruption.
            _corruption = null;
            return;
        }

        if (_redundancyProbe.IsDispensable && MayGoOffline)
            StopAndRefill(corruption);
    }

    /// <summary>Closes the replica and requests a refill.</summary>
    internal void StopAndRefill(LogCorruption corruption)
    {
        _replica.Store.MarkCorrupt(corruption);
        _replica.Stop(ReplicaHealth.Damaged);
        _replica.Defer(new RefillRequest(_replica, _services, corruption));
    }

    /// <summary>
    /// Handles a message received while closed. A closed replica does not vote, so any leader has every committed
    /// entry. The log may therefore be quarantined if the repair fails.
    /// </summary>
    internal void OnMessageWhileClosed(in RaftMessage message)
    {
        if (!IsClosed || _hasLeaderContact || _replica.Health != ReplicaHealth.Damaged)
            return;
        _replica.Repair.AddSource(new Member(message.From, message.FromReplica));
        if (!_awaitsLeader || _replica.Repair.MaySucceed || !IsFromLeader(message))
            return;
        _hasLeaderContact = true;
        // Store.Corruption is not null: the log is closed only because it is corrupt.
        _replica.Defer(new RefillRequest(_replica, _services, _replica.Store.Corruption!));
    }

    /// <summary>
    /// True for a message from a current leader. False if the sender went down while the message was in flight.
    /// </summary>
    private bool IsFromLeader(in RaftMessage message) =>
        message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.Heartbeat or RaftMessageKind.InstallSnapshot
        && message.Term >= _replica.Node.Term
        && !message.Term.IsInOtherHistoryThan(_replica.Node.Term)
        && (message.ToReplica == Guid.Empty || message.ToReplica == _replica.Node.ReplicaUuid)
        && _isAlive(message.From);

    /// <summary>
    /// Keeps <c>IsOnlyCopy</c> current, because readers check it before the pump learns of the corruption.
    /// </summary>
    private void RefreshMembers()
    {
        if (ReferenceEquals(_members, _replica.Node.Configuration))
            return;
        _members = _replica.Node.Configuration;
        _isOnlyCopy = !RedundancyCheck.HasOtherCopies(_members, Self);
    }

    /// <summary>
    /// True if the corruption can be repaired without a full refill. A repair rolls the segment and writes a snapshot.
    /// If the corruption hides the current configuration, that snapshot would record the wrong members.
    /// </summary>
    private bool IsRepairable(LogCorruption corruption) => RangeRepair.Handles(corruption) && !_mayLackConfiguration;

    private string DescribeConsequence(LogCorruption corruption)
    {
        if (_isOnlyCopy)
            return "There is no other copy. All other records are served";
        if (IsRepairable(corruption))
            return "The entries are being fetched from another replica";
        return RedundancyCheck.OthersFormMajority(_replica.Node.Configuration, Self)
            ? "The replica stays online until another replica is the leader and the others have every entry. It is then refilled from the leader"
            : "The replica stays online because the other replicas do not form a majority";
    }

    private sealed class RefillRequest(RaftReplica replica, ReplicationServices services, LogCorruption corruption)
        : IDeferred
    {
        public void Deliver() => services.Refill(replica, corruption);
    }
}

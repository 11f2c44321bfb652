using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Repair;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Handles a replica with a corrupt log. The replica stays in use while <see cref="RangeRepair"/> replaces corrupt segments. Other corruption needs a
/// refill: the log is quarantined once another replica leads and a majority without this replica has every entry (<see cref="RedundancyProbe"/>). Used
/// only on the pump unless noted.
/// </summary>
internal sealed class CorruptionRepair
{
    /// <summary>The maximum number of corrupt locations to log per replica.</summary>
    private const int PlacesToldMax = 100;

    private readonly RaftReplica _replica;
    private readonly ReplicationServices _services;
    private readonly Func<NodeId, bool> _isAlive;
    private readonly RedundancyProbe _redundancyProbe;
    private readonly IReadOnlyList<LogCorruption> _passedOver;
    private readonly ReportedMembers? _reported;
    private readonly PartitionLog? _failed;
    private readonly bool _mayLackConfiguration;
    private readonly HashSet<(string Path, long Position)> _told = [];
    private volatile LogCorruption? _damage;
    private volatile bool _isOnlyCopy;
    private RaftConfiguration? _members;
    private bool _isLeaderHeard;

    /// <param name="replica">The replica.</param>
    /// <param name="services">The services shared by all replicas.</param>
    /// <param name="recovered">The result of log recovery.</param>
    internal CorruptionRepair(RaftReplica replica, ReplicationServices services, RecoveredReplica recovered)
    {
        (_replica, _services, _passedOver, AwaitsLeader) = (replica, services, recovered.PassedOver, recovered.AwaitsLeader);
        (_reported, _failed, _mayLackConfiguration) = (recovered.Reported, recovered.Failed, recovered.MayLackConfiguration);
        _damage = _passedOver.Count > 0 ? _passedOver[0] : null; // until Started filters out the repairable ranges
        _isAlive = services.Watch.IsAlive;
        _redundancyProbe = new RedundancyProbe(replica, services.Random);
    }

    /// <summary>The first known corruption, or null. Thread-safe.</summary>
    internal LogCorruption? Damage => _damage ?? (AwaitsLeader ? null : _replica.Repair.Damage);

    /// <summary>True while the replica is closed because of a corrupt segment that can be repaired.</summary>
    internal bool IsClosedForRepair => AwaitsLeader && _replica.Health == PartitionHealth.Damaged && !_isLeaderHeard && _replica.Store.Repairer.IsAvailable
        && _replica.Store.Damage is { } damage && RangeRepair.Handles(damage);

    /// <summary>True if no other voter stores records. Thread-safe.</summary>
    internal bool IsOnlyCopy => _isOnlyCopy;

    /// <summary>True if the log is unusable and is left untouched until another replica leads. Thread-safe.</summary>
    internal bool AwaitsLeader { get; }

    /// <summary>True if the log is unusable because of a read error that may be transient. Opening is retried until another replica leads.</summary>
    internal bool MayRecover => AwaitsLeader && _replica.Store.Damage is { Kind: CorruptionKind.UnreadableEnd };

    /// <summary>The membership to use when reopening the log. A closed replica only has the reported membership.</summary>
    internal ReportedMembers? KnownMembers =>
        AwaitsLeader ? _reported : new ReportedMembers(_replica.Node.Configuration, _replica.Node.ConfigurationIndex);

    /// <summary>
    /// The log whose fsync and failure state is used when reopening. A replica that stayed closed passes on the earlier, failed log.
    /// </summary>
    internal PartitionLog LastOpenLog => AwaitsLeader && _failed is not null ? _failed : _replica.Store;

    /// <summary>False while the replica is waiting to be refilled.</summary>
    internal bool MayRest => _damage is null || !RedundancyCheck.AreMajority(_replica.Node.Configuration, Self);

    /// <summary>True if another replica leads and the other live voters form a majority.</summary>
    private bool MayLeave
    {
        get
        {
            var node = _replica.Node;
            return !node.IsLeader && !node.LeaderId.IsNone && RedundancyCheck.AreMajority(node.Configuration, Self, _isAlive);
        }
    }

    private Member Self => new(_replica.Node.SelfId, _replica.Node.ReplicaUuid);

    /// <summary>Reports the corruption found during recovery. Called when the replica starts.</summary>
    internal void Started()
    {
        foreach (var damage in _passedOver) Found(damage);
        _damage = _passedOver.FirstOrDefault(damage => !IsRepairable(damage));
    }

    /// <summary>Starts the repair of a replica that starts with <see cref="IsClosedForRepair"/> set.</summary>
    internal void StartedClosed() => _replica.Repair.Add(_replica.Store.Damage!);

    /// <summary>Logs newly found corruption and schedules a repair or refill.</summary>
    internal void Found(LogCorruption damage)
    {
        _replica.CheckOnPump();
        FollowMembers();
        if (_told.Count < PlacesToldMax && _told.Add((damage.Path, damage.Position)))
            Log.ReplicaDamagedInUse(_services.Logger, _replica.Name, damage.ToString(), DescribeFuture(damage));
        if (IsRepairable(damage)) _replica.Repair.Add(damage);
        else RequireRefill(damage);

        // Wake a quiesced leader so that it can transfer leadership.
        if (_replica.Node.IsLeader) _replica.Node.Wake();
    }

    /// <summary>Records corruption that only a full refill can repair.</summary>
    internal void RequireRefill(LogCorruption damage)
    {
        if (AwaitsLeader) return;
        _damage ??= damage;
        if (!MayRest) _replica.Node.Wake();
    }

    /// <summary>Called on each tick while the group is awake.</summary>
    internal void Ticked()
    {
        if (_damage is not null && MayLeave) _redundancyProbe.Ticked();
        else _redundancyProbe.End();
    }

    /// <summary>Returns true if a flush completion must be withheld from the Raft core.</summary>
    internal bool Withholds(LogIndex last, Term term, long generation) => _redundancyProbe.Withholds(last, term, generation);

    /// <summary>Starts the refill if it has become safe. Called at the end of each pump round.</summary>
    internal void RoundEnded()
    {
        FollowMembers();
        if (_damage is not { } damage) return;
        if (_replica.Store.FirstIndex > damage.Index && _replica.Store.FirstIndex >= damage.NextIndex)
        {
            // Retention or DeleteRecords removed the corrupt range. Later reads will find any other corruption.
            _damage = null;
            return;
        }

        if (_redundancyProbe.IsDispensable && MayLeave) BeginAnew(damage);
    }

    /// <summary>Closes the replica and requests a refill.</summary>
    internal void BeginAnew(LogCorruption damage)
    {
        _replica.Store.MarkDamaged(damage);
        _replica.Stop(PartitionHealth.Damaged);
        _replica.Defer(new RefillWanted(_replica, _services, damage));
    }

    /// <summary>
    /// Handles a message received while closed. A closed replica does not vote, so any leader has every committed entry. The log may therefore be
    /// quarantined if the repair fails.
    /// </summary>
    internal void HeardWhileClosed(in RaftMessage message)
    {
        if (!AwaitsLeader || _isLeaderHeard || _replica.Health != PartitionHealth.Damaged) return;
        _replica.Repair.AddSource(new Member(message.From, message.FromReplica));
        if (_replica.Repair.MaySucceed || !IsOfLeader(message)) return;
        _isLeaderHeard = true;
        _replica.Defer(new RefillWanted(_replica, _services, _replica.Store.Damage!)); // Damage is set, or the log would be open
    }

    /// <summary>True for a message from a current leader. False if the sender went down while the message was in flight.</summary>
    private bool IsOfLeader(in RaftMessage message) =>
        message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.Heartbeat or RaftMessageKind.InstallSnapshot
        && message.Term >= _replica.Node.Term
        && !message.Term.IsInOtherHistoryThan(_replica.Node.Term)
        && (message.ToReplica == Guid.Empty || message.ToReplica == _replica.Node.ReplicaUuid)
        && _isAlive(message.From);

    /// <summary>Keeps <c>IsOnlyCopy</c> current, because readers check it before the pump learns of the corruption.</summary>
    private void FollowMembers()
    {
        if (ReferenceEquals(_members, _replica.Node.Configuration)) return;
        _members = _replica.Node.Configuration;
        _isOnlyCopy = !RedundancyCheck.Exist(_members, Self);
    }

    /// <summary>A repair closes the segment with a snapshot, which would record the wrong members if the corruption hides the current ones.</summary>
    private bool IsRepairable(LogCorruption damage) => RangeRepair.Handles(damage) && !_mayLackConfiguration;

    private string DescribeFuture(LogCorruption damage)
    {
        if (_isOnlyCopy) return "There is no other copy. All other records are served";
        if (IsRepairable(damage)) return "The entries are being fetched from another replica";
        return RedundancyCheck.AreMajority(_replica.Node.Configuration, Self)
            ? "The replica stays online until another replica is the leader and the others have every entry. It is then refilled from the leader"
            : "The replica stays online because the other replicas do not form a majority";
    }

    private sealed class RefillWanted(RaftReplica replica, ReplicationServices services, LogCorruption damage) : IDeferred
    {
        public void Deliver() => services.Refill(replica, damage);
    }
}

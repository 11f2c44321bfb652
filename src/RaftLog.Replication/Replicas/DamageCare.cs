using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Repair;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Decides what happens to a replica with a corrupt log. The replica stays in use, and <see cref="RangeRepair"/> replaces corrupt segments. Any other
/// corruption needs a refill: the log is quarantined once another replica leads and a majority without this one has every entry (<see cref="Abstention"/>).
/// For the pump only, unless a member says otherwise.
/// </summary>
internal sealed class DamageCare
{
    /// <summary>A log that rots in more places than this is not described any further.</summary>
    private const int PlacesToldMax = 100;

    private readonly RaftReplica _replica;
    private readonly ReplicationServices _services;
    private readonly Func<NodeId, bool> _isAlive;
    private readonly Abstention _abstention;
    private readonly IReadOnlyList<LogDamage> _passedOver;
    private readonly ReportedMembers? _reported;
    private readonly PartitionLog? _failed;
    private readonly bool _mayLackConfiguration;
    private readonly HashSet<(string Path, long Position)> _told = [];
    private volatile LogDamage? _damage;
    private volatile bool _isOnlyCopy;
    private RaftConfiguration? _members;
    private bool _isLeaderHeard;

    /// <param name="replica">The replica.</param>
    /// <param name="services">What replicas share.</param>
    /// <param name="recovered">What was found when the log was opened.</param>
    internal DamageCare(RaftReplica replica, ReplicationServices services, RecoveredReplica recovered)
    {
        (_replica, _services, _passedOver, AwaitsLeader) = (replica, services, recovered.PassedOver, recovered.AwaitsLeader);
        (_reported, _failed, _mayLackConfiguration) = (recovered.Reported, recovered.Failed, recovered.MayLackConfiguration);
        _damage = _passedOver.Count > 0 ? _passedOver[0] : null; // until Started has sorted them
        _isAlive = services.Watch.IsAlive;
        _abstention = new Abstention(replica, services.Random);
    }

    /// <summary>The first place that is known not to read back; null when there is none. Any thread.</summary>
    internal LogDamage? Damage => _damage ?? (AwaitsLeader ? null : _replica.Repair.Damage);

    /// <summary>True while the replica is closed because of a corrupt segment that can be repaired.</summary>
    internal bool IsClosedForRepair => AwaitsLeader && _replica.Health == PartitionHealth.Damaged && !_isLeaderHeard && _replica.Store.Repairer.IsAvailable
        && _replica.Store.Damage is { } damage && RangeRepair.Handles(damage);

    /// <summary>True when nobody else has what does not read back here. Any thread.</summary>
    internal bool IsOnlyCopy => _isOnlyCopy;

    /// <summary>True when the log cannot be used, and stays as it is until another replica leads. Any thread.</summary>
    internal bool AwaitsLeader { get; }

    /// <summary>True when the disk may still give back what the log cannot be used without: until another replica leads, it is tried again.</summary>
    internal bool MayRecover => AwaitsLeader && _replica.Store.Damage is { Kind: DamageKind.UnreadableEnd };

    /// <summary>The members for the next opening of the log. A closed replica knows nothing newer than it was told.</summary>
    internal ReportedMembers? KnownMembers =>
        AwaitsLeader ? _reported : new ReportedMembers(_replica.Node.Configuration, _replica.Node.ConfigurationIndex);

    /// <summary>The log for its next opening, which goes by what had been synced and what had failed. A replica that stayed closed has learned nothing of that.</summary>
    internal PartitionLog LastOpenLog => AwaitsLeader && _failed is not null ? _failed : _replica.Store;

    /// <summary>False while the replica waits for being filled again.</summary>
    internal bool MayRest => _damage is null || !OtherCopies.AreMajority(_replica.Node.Configuration, Self);

    /// <summary>True when another replica leads, and those that live can do without this one.</summary>
    private bool MayLeave
    {
        get
        {
            var node = _replica.Node;
            return !node.IsLeader && !node.LeaderId.IsNone && OtherCopies.AreMajority(node.Configuration, Self, _isAlive);
        }
    }

    private Member Self => new(_replica.Node.SelfId, _replica.Node.ReplicaUuid);

    /// <summary>The group starts: what was found when its log was opened is told.</summary>
    internal void Started()
    {
        foreach (var damage in _passedOver) Found(damage);
        _damage = _passedOver.FirstOrDefault(damage => !IsRepairable(damage));
    }

    /// <summary>The replica starts, and <see cref="IsClosedForRepair"/>.</summary>
    internal void StartedClosed() => _replica.Repair.Add(_replica.Store.Damage!);

    /// <summary>A place does not read back.</summary>
    internal void Found(LogDamage damage)
    {
        _replica.CheckOnPump();
        FollowMembers();
        if (_told.Count < PlacesToldMax && _told.Add((damage.Path, damage.Position)))
            Log.ReplicaDamagedInUse(_services.Logger, _replica.Name, damage.ToString(), DescribeFuture(damage));
        if (IsRepairable(damage)) _replica.Repair.Add(damage);
        else RequireRefill(damage);

        // A sleeping leader would not hand over.
        if (_replica.Node.IsLeader) _replica.Node.Wake();
    }

    /// <summary>Notes corruption that only a copy of the whole log repairs.</summary>
    internal void RequireRefill(LogDamage damage)
    {
        if (AwaitsLeader) return;
        _damage ??= damage;
        if (!MayRest) _replica.Node.Wake();
    }

    /// <summary>Once per tick of a group that is awake.</summary>
    internal void Ticked()
    {
        if (_damage is not null && MayLeave) _abstention.Ticked();
        else _abstention.End();
    }

    /// <summary>Keeps it from the core that more of the log may be acknowledged; false when it is to be told.</summary>
    internal bool Withholds(LogIndex last, Term term, long generation) => _abstention.Withholds(last, term, generation);

    /// <summary>At the end of each round: somebody else may lead since.</summary>
    internal void RoundEnded()
    {
        FollowMembers();
        if (_damage is not { } damage) return;
        if (_replica.Store.FirstIndex > damage.Index && _replica.Store.FirstIndex >= damage.NextIndex)
        {
            // Retention, or somebody, has deleted it. Whatever else there is shows when it is read.
            _damage = null;
            return;
        }

        if (_abstention.IsDispensable && MayLeave) BeginAnew(damage);
    }

    /// <summary>Closes the replica, to have it filled again.</summary>
    internal void BeginAnew(LogDamage damage)
    {
        _replica.Store.MarkDamaged(damage);
        _replica.Stop(PartitionHealth.Damaged);
        _replica.Defer(new RefillWanted(_replica, _services, damage));
    }

    /// <summary>
    /// A message reached the replica while it was closed. A closed replica does not vote, so a leader has every committed entry. If the repair fails, the log
    /// may therefore be quarantined.
    /// </summary>
    internal void HeardWhileClosed(in RaftMessage message)
    {
        if (!AwaitsLeader || _isLeaderHeard || _replica.Health != PartitionHealth.Damaged) return;
        _replica.Repair.AddSource(new Member(message.From, message.FromReplica));
        if (_replica.Repair.MaySucceed || !IsOfLeader(message)) return;
        _isLeaderHeard = true;
        _replica.Defer(new RefillWanted(_replica, _services, _replica.Store.Damage!)); // it has some, or would not be closed
    }

    /// <summary>False also for a message that was still on its way when its sender went down.</summary>
    private bool IsOfLeader(in RaftMessage message) =>
        message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.Heartbeat or RaftMessageKind.InstallSnapshot
        && message.Term >= _replica.Node.Term
        && !message.Term.IsInOtherHistoryThan(_replica.Node.Term)
        && (message.ToReplica == Guid.Empty || message.ToReplica == _replica.Node.ReplicaUuid)
        && _isAlive(message.From);

    /// <summary>Readers ask whether there are other copies before anything is known to be damaged.</summary>
    private void FollowMembers()
    {
        if (ReferenceEquals(_members, _replica.Node.Configuration)) return;
        _members = _replica.Node.Configuration;
        _isOnlyCopy = !OtherCopies.Exist(_members, Self);
    }

    /// <summary>A repair closes the segment with a snapshot, which would record the wrong members if the corruption hides the current ones.</summary>
    private bool IsRepairable(LogDamage damage) => RangeRepair.Handles(damage) && !_mayLackConfiguration;

    private string DescribeFuture(LogDamage damage)
    {
        if (_isOnlyCopy) return "There is no other copy. All other records are served";
        if (IsRepairable(damage)) return "The entries are being fetched from another replica";
        return OtherCopies.AreMajority(_replica.Node.Configuration, Self)
            ? "It stays in use until another replica leads and the others hold everything. Then the leader sends it everything again"
            : "It stays in use, since the others are no majority without it";
    }

    private sealed class RefillWanted(RaftReplica replica, ReplicationServices services, LogDamage damage) : IDeferred
    {
        public void Deliver() => services.Refill(replica, damage);
    }
}

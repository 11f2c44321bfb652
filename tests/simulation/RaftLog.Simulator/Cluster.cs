using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Simulator.Claims;
using RaftLog.Simulator.Outages;
using RaftLog.Simulator.Tiering;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// Simulates a cluster from one seed: injects faults, then heals them all and requires the cluster to recover.
/// </summary>
public sealed partial class Cluster
{
    private const int ElectionTimeoutMs = 600;

    /// <summary>Limits the fault phase, because a cluster that can only tick reaches no new states.</summary>
    private const int BreakMaxMs = 300_000;
    private readonly World _world;
    private readonly Swarm _swarm;
    private readonly Invariants _invariants;
    private readonly Network _network;
    private readonly List<Node> _nodes = [];

    /// <summary>The data nodes and the witness node.</summary>
    private readonly List<Node> _machines = [];
    private readonly List<RaftGroupId> _groups = [];
    private readonly List<Member> _voters = [];

    /// <summary>
    /// For each replica that was down during data loss reports, the lowest last index that a leader kept.
    /// </summary>
    private readonly Dictionary<(int Node, int Group), LogIndex> _keptMeanwhile = [];

    /// <summary>Node incarnations that have a power cut scheduled because an fsync failed.</summary>
    private readonly HashSet<(int Node, int Incarnation)> _failed = [];
    private readonly OneClusterIsFormed _formation;
    private readonly LostMembers _lost;
    private readonly Clients _clients;
    private readonly Faults _faults;
    private readonly Reassignments _reassignments;
    private readonly Convergence _convergence;
    private readonly TieringWatch? _tiering;

    /// <summary>Null except in an outage run.</summary>
    private readonly MetadataGroup? _metadata;

    private Cluster(ulong seed, TextWriter? trace, RunKind kind)
    {
        var isOutage = kind == RunKind.Outage;
        _world = new World(isOutage ? ~seed : seed, trace);
        _swarm = new Swarm(seed, _world.Random, kind);
        trace?.WriteLine(_swarm);
        _invariants = new Invariants(_world, _swarm, _machines) { ReplicaFailed = RestartLater };
        _network = new Network(_world, _swarm, _invariants);
        for (var id = 1; id <= _swarm.Machines; id++)
        {
            _machines.Add(new Node(_world, _swarm, _network, id));
            _network.Nodes[id] = _machines[^1];
        }

        _nodes.AddRange(_machines.Where(machine => !machine.IsWitness));
        _voters.AddRange(_nodes.Take(_swarm.InitialVoters).Select(node => node.Member));
        if (Witness is not null && _voters.Count % 2 == 0)
            _voters.Add(Witness.Member);
        for (var i = 0; i < _swarm.Groups; i++)
            _groups.Add(new RaftGroupId(new Guid(i + 1, 7, 7, [7, 7, 7, 7, 7, 7, 7, 7]), i));
        BeginHistories();
        _formation = new OneClusterIsFormed(_nodes);
        _lost = new LostMembers(_nodes, Witness, _swarm.Groups, _voters);
        _invariants.ReplicaRefilled = CountAgainOnceDurable;
        _machines.ForEach(node => node.ReadErrors.Refills = group => _lost.Lose(node, group));
        _lost.Decayed = group => _invariants.Committed[_groups[group]].MayRepeatBatches = true;
        _clients = new Clients(_world, _swarm, _nodes, _machines, _groups, _invariants, _lost);
        _invariants.LossReported = LossIsReported;
        _reassignments = new Reassignments(_world, _machines, _lost);
        _convergence = new Convergence(
            _swarm,
            _machines,
            _groups,
            _clients,
            _lost,
            _invariants,
            _reassignments,
            _unrecoverable
        );
        _faults = new Faults(_world, _swarm, _network, _machines, _lost, _clients, _reassignments, Down, Stop);
        if (isOutage)
            _metadata = new MetadataGroup(_world, _invariants, [.. _nodes.Take(3)]);
        if (_swarm.Compaction is not null)
            _invariants.Compaction = new(_world, _lost);
        if (_swarm.Tiering is { } tiering)
            _tiering = new TieringWatch(_world, tiering, _network, _clients, _groups).Start();
        if (_swarm.HasTransactions)
            _invariants.Transactions = new(_world, _swarm.Groups, _network, _nodes, _clients);
    }

    private Node? Witness => _machines[^1] is { IsWitness: true } witness ? witness : null;

    /// <summary>
    /// Runs a seed for the given number of events, then heals the cluster and waits for recovery. Seeds at or above
    /// <c>Swarm.FirstWideSeed</c> then run an outage.
    /// </summary>
    public static Outcome Run(ulong seed, long events, TextWriter? trace = null)
    {
        var first = new Cluster(seed, trace, RunKind.General).Run(cluster =>
        {
            cluster.Break(events);
            cluster.Recover();
            cluster.SettleTransactions();
            cluster._tiering?.Check(cluster.RunUntil, group => cluster._invariants.Committed[group]);
            if (cluster._swarm.HasFlakyDisks)
                cluster.HangLeaderDisk();
            cluster.LoseMajority();
            if (cluster._swarm.IsWide)
                cluster.CorruptEveryReplica();
        });
        if (first.Violation is not null || seed is < Swarm.FirstWideSeed or >= Swarm.FirstTieredSeed)
            return first;
        var second = new Cluster(seed, trace, RunKind.Outage).Run(static cluster => cluster.RunOutage());
        second.Statistics.Add(first.Statistics);
        return second with { TraceHash = first.TraceHash ^ second.TraceHash };
    }

    private Outcome Run(Action<Cluster> phases)
    {
        try
        {
            phases(this);
            return Outcome(null);
        }
        catch (ViolationException violation)
        {
            return Outcome(violation.Message);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            return Outcome($"NothingThrows: {exception}");
        }
    }

    private void HangLeaderDisk() =>
        new HungDisksAreBypassed(_world, _swarm, _nodes, _clients).Check(_convergence.CanGoOn, RunUntil, Converge);

    private void CorruptEveryReplica() =>
        new CorruptionHeals(_world, _nodes, _clients, _lost, _faults).Check(
            _groups.ConvertAll(group => _invariants.Committed[group]),
            node => Down(node, losesPower: false),
            RunUntil,
            Converge
        );

    private Outcome Outcome(string? violation) =>
        new(violation is null ? null : $"{violation} [{_swarm}]", _world.TraceHash, _world.Statistics);

    private void Break(long events)
    {
        foreach (var node in _machines)
        {
            if (node.Id > _swarm.InitialVoters && !node.IsWitness)
                StartLater(node, _swarm.IsOutage ? 500 : 20_000);
            else if (_swarm.FirstStartsMs > 0)
                StartLater(node, _swarm.FirstStartsMs);
            else
                Start(node);
        }

        _world.At(World.Ms(_swarm.OperationIntervalMs), Operate, counts: false);
        _world.At(World.Ms(_swarm.FaultIntervalMs), Fault);
        while (_world.Statistics.Events < events && _world.Now < World.Ms(BreakMaxMs))
            RunNext();
    }

    private void RunNext()
    {
        if (_world.RunNext() is { } node)
        {
            _invariants.Check(node);
            _metadata?.Check(node);
            _clients.CheckAnswers();
            if (node.IsDying)
                Bury(node);
            else if (node.IsReadyToOpen)
                Open(node);
            return;
        }

        foreach (var each in _machines)
            _invariants.Check(each);
        _clients.CheckAnswers();
        foreach (var each in _machines)
        {
            if (each.IsDying)
                Bury(each);
        }
    }

    /// <summary>Takes down a node that lost power during the last event.</summary>
    private void Bury(Node node)
    {
        _world.Statistics.Sometimes("crash in a flush");
        Down(node, losesPower: true);
    }

    private void Start(Node node)
    {
        if (node.IsRunning || _away.Contains(node))
            return;
        if (node.IsBeingRestored(_nodes))
        {
            StartLater(node, 500);
            return;
        }

        if (node.RolledBackAt is not null)
            _invariants.Grants.RolledBack(node);
        if (!node.TryStart())
            StartAgain(node);
        else if (node.IsReadyToOpen)
            Open(node);
    }

    /// <summary>Opens a node's groups once cluster formation has finished, or has ended with a disk failure.</summary>
    private void Open(Node node)
    {
        if (node.Forming?.Formation is { } formation)
            Joined(node, formation);
        if (node.TryOpen(_groups, _voters, group => _invariants.Committed[group], _metadata))
        {
            for (var group = 0; group < _groups.Count; group++)
            {
                if (_keptMeanwhile.Remove((node.Id, group), out var kept))
                    GiveUpIfAhead(node, group, kept);
            }

            GoOnFrom(node);
            _reassignments.Opened(node);
            _shares?.Opened(node);
            if (node.Incarnation != 1)
                return;
            if (node.Id > _swarm.InitialVoters && !node.IsWitness)
                _world.Statistics.Sometimes("replica created late");
            else if (_swarm.FirstStartsMs > 0)
                _world.Statistics.Sometimes("group created one by one");
            return;
        }

        StartAgain(node);
    }

    private void StartAgain(Node node)
    {
        if (node.IsDying)
            _world.Statistics.Sometimes("crash while starting");
        node.Crash(losesPower: false);
        StartLater(node, 500);
    }

    /// <summary>
    /// The first node to finish formation determines the initial voters. For a seed broker that was wiped meanwhile,
    /// the voter is either its new replica or its old, lost replica.
    /// </summary>
    private void Joined(Node node, Formation formation)
    {
        if (node.WasWiped && !formation.IsVoter(node.Member.Node, node.Member.ReplicaUuid))
            _world.Statistics.Sometimes("wiped node joined as a new node");
        if (!_formation.Formed(node, formation))
            return;
        _world.Note("formed", node.Id, formation.Voters.Length, 0, 0);
        _world.Statistics.Sometimes(node.Incarnation > 1 ? "cluster formed after a restart" : "cluster formed");
        _voters.Clear();
        _voters.AddRange(formation.Voters.Select(voter => new Member(voter.Node, voter.NodeUuid)));
        BeginHistories();
    }

    private void BeginHistories()
    {
        foreach (var group in _groups)
        {
            _invariants.Committed[group] = new CommittedPrefixesAgree(_world, RaftConfiguration.Create(_voters))
            {
                Compaction = _swarm.Compaction is null ? null : new(_world),
                CommitsWhatIsGone = node => GiveUp(node, group.Partition),
                BatchCommitted = batch => _invariants.Transactions?.Committed(group.Partition, batch),
            };
        }
    }

    private void StartLater(Node node, int withinMs) =>
        _world.At(World.Ms(10 + _world.Random.Next(withinMs)), () => Start(node));

    /// <summary>Schedules a power cut, which may come before or after the host reopens the failed replica.</summary>
    private void RestartLater(Node node)
    {
        var incarnation = node.Incarnation;
        if (!_failed.Add((node.Id, incarnation)))
            return;
        _world.At(World.Ms(200 + _world.Random.Next(8000)), () =>
        {
            if (node.Incarnation == incarnation && node.IsUp && !_network.IsHealed)
                Down(node, losesPower: true);
        });
    }

    /// <summary>
    /// Counts a refilled replica as intact only once the end of the refill is durable. Until then, a crash can put it
    /// back in the refilling state. A corrupt WAL can also leave a corrupt range, which is repaired separately.
    /// </summary>
    private void CountAgainOnceDurable(Node node, int group) =>
        _world.At(
            node,
            World.Ms(300),
            () =>
            {
                if (!node.IsRefillExpected[group])
                    return;
                if (node.IsRefillOnRecord(group) || node.Replicas[group].Corruption.Detected is not null)
                {
                    CountAgainOnceDurable(node, group);
                    return;
                }

                node.IsCorruptionExpected[group] = node.IsRefillExpected[group] = false;
                _lost.Refilled(node, group);
            },
            counts: false
        );

    private void LossIsReported(int group, Offset end, LogIndex kept)
    {
        _clients.WereTold(group, end);
        _tiering?.GiveUp(group);
        _invariants.Transactions?.GiveUp(group);
        foreach (var node in _nodes)
        {
            if (node.IsUp)
                GiveUpIfAhead(node, group, kept);
            else
                _keptMeanwhile[(node.Id, group)] = LogIndex.Min(
                    kept,
                    _keptMeanwhile.GetValueOrDefault((node.Id, group), kept)
                );
        }
    }

    /// <summary>
    /// A replica that committed more than the leader still holds (only a learner can) is excluded permanently and needs
    /// a new disk. After a restart, a replica knows only that the entries before its log start were committed.
    /// </summary>
    private void GiveUpIfAhead(Node node, int group, LogIndex kept)
    {
        if (node.Partitions[group].Replica.Log.CommitIndex > kept)
            GiveUp(node, group);
    }

    private void GiveUp(Node node, int group)
    {
        node.IsCorruptionExpected[group] = true;
        if (_swarm.IsOutage)
            node.IsRefillExpected[group] = false;
        _lost.Lose(node, group);
    }

    private void Operate()
    {
        if (_network.IsHealed)
            return;
        _clients.Act();

        // Occasionally leave the cluster idle, so that groups quiesce.
        var pause = _world.Random.Chance(0.004)
            ? 500 + _world.Random.Next(5000)
            : 1 + _world.Random.Next(_swarm.OperationIntervalMs * 2);
        _world.At(World.Ms(pause), Operate, counts: false);
    }

    private void Fault()
    {
        if (_network.IsHealed)
            return;
        _faults.Strike();
        _world.At(World.Ms(1 + _world.Random.Next(_swarm.FaultIntervalMs * 2)), Fault);
    }

    private void Down(Node node, bool losesPower)
    {
        _lost.Remember(node);
        node.Crash(losesPower);
        StartLater(node, 4000);
    }

    /// <summary>Shuts a node down cleanly, sometimes with a reboot, and schedules its restart.</summary>
    private bool Stop(Node node)
    {
        _lost.Remember(node);
        node.Stop();
        StartLater(node, 4000);
        return true;
    }

    /// <summary>
    /// Heals all faults, and requires leaders, commits and identical replicas within 20 election timeouts.
    /// </summary>
    private void Recover()
    {
        // In-flight messages and flushes still belong to the fault phase. For example, a late TimeoutNow or a slow
        // flush legitimately deposes a leader, and the election takes time.
        var settled =
            Math.Max(
                Math.Max(_network.LastArrival, _world.LastDeferral),
                _machines.Max(node => Math.Max(node.PausedUntil, node.LastFlushEnd))
            ) + World.Ms(ElectionTimeoutMs);
        _network.Heal();
        _invariants.Transactions?.KillProducers();
        foreach (var node in _machines)
            Heal(node);
        if (Converge(settled) is { } problem && (!ElectUncleanly() || (problem = Converge(settled)) is not null))
            throw new ViolationException("ClusterRecovers", problem);

        // A leader with a corrupt log transfers leadership as soon as another replica has caught up.
        bool MayHandOver(int group) =>
            _clients.Leader(group) is { } leader
            && (leader.IsCorruptionExpected[group] || _invariants.MayHaveLostTrim(leader, group));
        var leaders = _groups.Select((_, group) => MayHandOver(group) ? "" : _convergence.LeaderOf(group)).ToList();
        RunUntil(5 * ElectionTimeoutMs, () => false);
        for (var group = 0; group < _groups.Count; group++)
        {
            if (
                leaders[group] != _convergence.LeaderOf(group)
                && leaders[group].Length > 0
                && _convergence.LeaderOf(group).Length > 0
            )
                throw new ViolationException(
                    "StableLeadersStay",
                    $"group {group} led by {leaders[group]}, and with nothing wrong by {_convergence.LeaderOf(group)}"
                );
        }
    }

    /// <summary>Null when the cluster has recovered in time; otherwise the reason why not.</summary>
    private string? Converge(long settled)
    {
        var acknowledged = _groups.Select((_, group) => _clients.AcknowledgementsOf(group)).ToArray();
        var command = _metadata?.Submit() ?? 0;
        var problem = "";
        return RunUntil(20 * ElectionTimeoutMs, () =>
        {
            problem = _convergence.Difference(acknowledged);
            if (problem.Length > 0)
                _clients.ProduceUntilAcknowledged(acknowledged);
            else
                problem = _metadata?.Difference(command) ?? "";
            return problem.Length == 0 && _world.Now > settled;
        }) ? null : problem;
    }

    private bool RunUntil(int withinMs, Func<bool> isReached)
    {
        var deadline = _world.Now + World.Ms(withinMs);
        var next = _world.Now;
        while (_world.Now < deadline)
        {
            RunNext();
            if (_world.Now < next)
                continue;
            next = _world.Now + World.Ms(100);
            if (isReached())
                return true;
        }

        return false;
    }

    private void Heal(Node node)
    {
        node.PausedUntil = Math.Min(node.PausedUntil, _world.Now); // the elapsed pause still counts
        node.SlowUntil = node.HungUntil = 0;
        node.ReadErrors.Cancel();
        node.Disk.CapacityBytes = null;
        node.Disk.HealFaults();
        node.Disk.BeforeChange = null;
        if (
            node.IsUp
            && (node.HasJournalFailed || node.Replicas.Any(replica => replica.Log.Health == ReplicaHealth.Failed))
        )
            node.Crash(losesPower: true);
        Start(node);
    }
}

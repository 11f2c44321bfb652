using RaftLog.Replication.Replicas;
using RaftLog.Simulator.Claims;
using RaftLog.Simulator.Tiering;

namespace RaftLog.Simulator.Transactions;

/// <summary>
/// A run's transactional workload: v1 and v2 producers, coordinators and consumers. Also decides which replicas the
/// transaction invariants apply to.
/// </summary>
internal sealed class TransactionWorkload
{
    private const int ProducerCount = 3;

    private readonly World _world;
    private readonly Network _network;
    private readonly IReadOnlyList<Node> _nodes;
    private readonly TransactionTransport _courier;
    private readonly CoordinatorLog _log = new();
    private readonly TransactionFates _fates = new();
    private readonly TransactionalProducer[] _producers;
    private readonly CommittedReader[] _tailing;
    private readonly StableOffsetIsBehindOpenTransactions[] _stable;

    /// <summary>
    /// Groups that reported data loss, and so may have lost a marker. Their transactions continue, but are not checked.
    /// </summary>
    private readonly bool[] _isGivenUp;

    /// <summary>
    /// Each replica's instance and log generation when its log was last known to be intact. While both are unchanged,
    /// the replica has not replayed its log.
    /// </summary>
    private readonly Dictionary<(int Node, int Group), (RaftReplica Replica, long Generation)> _lastSound = [];
    private Coordinator? _coordinator;

    internal TransactionWorkload(World world, int groups, Network network, IReadOnlyList<Node> nodes, Clients clients)
    {
        (_world, _network, _nodes, _isGivenUp) = (world, network, nodes, new bool[groups]);
        _courier = new TransactionTransport(world, network, nodes, clients);
        _tailing = [.. Enumerable.Range(0, groups).Select(_ => new CommittedReader(world, _fates))];
        _stable = [.. Enumerable.Range(0, groups).Select(static _ => new StableOffsetIsBehindOpenTransactions())];
        _producers =
        [
            .. Enumerable
                .Range(0, ProducerCount)
                .Select(i => new TransactionalProducer(
                    world,
                    _courier,
                    () => _coordinator,
                    _fates,
                    groups,
                    i,
                    world.Random.Chance(0.5)
                )),
        ];
        foreach (var producer in _producers)
            producer.Start();
        Act();
    }

    internal void Committed(int group, in LogEntry batch) => _stable[group].Committed(batch);

    internal void GiveUp(int group) => _isGivenUp[group] = true;

    /// <summary>Runs after each event on the node, once the event's commits are recorded.</summary>
    internal void Check(Node node, int group)
    {
        var replica = node.Partitions[group].Replica;
        if (!node.IsBeyondRepair(group))
            _lastSound[(node.Id, group)] = (replica, replica.Store.Generation);
        if (IsTrusted(node, group))
            _stable[group].Check(node, node.Partitions[group]);
        else if (replica.Node.IsLeader)
            GiveUp(group);
    }

    /// <summary>Kills all producers, and leaves their open transactions to time out at the coordinator.</summary>
    internal void KillProducers()
    {
        foreach (var producer in _producers)
            producer.Die();
    }

    /// <summary>
    /// Describes a leader or caught-up follower whose last stable offset blocks consumers. Empty if there is none, or
    /// if the group cannot accept markers.
    /// </summary>
    internal string FindUnstable(Node leader, int group)
    {
        var led = leader.Partitions[group];
        if (led.InSyncCount < led.InSyncReplicasMin)
            return "";
        foreach (var node in _nodes)
        {
            if (
                !IsTrusted(node, group)
                || node.Partitions[group].Replica.Log.CommitIndex != led.Replica.Log.CommitIndex
                || node.Partitions[group].Replica.Store.LastIndex != led.Replica.Store.LastIndex
            )
                continue;
            var status = node.Partitions[group].Status;
            if (status.LastStableOffset < status.HighWatermark)
                return $"node {node.Id} group {group} is stable up to {status.LastStableOffset} of {status.HighWatermark}";
        }

        return "";
    }

    /// <summary>Reads a group from its log start offset to its last stable offset.</summary>
    internal async Task ReadAllAsync(Node leader, int group)
    {
        // A read would detect the corruption, and force the group to recover again.
        if (!IsTrusted(leader, group) || leader.IsCorruptionExpected[group])
            return;
        var reader = new CommittedReader(_world, _fates);
        while (await reader.FetchAsync(leader, group)) { }

        var status = leader.Partitions[group].Status;
        if (status.CanServe && status.LastStableOffset == status.HighWatermark)
            _fates.RequireCommitted(group, status.LogStartOffset, reader.Latest);
    }

    internal void End()
    {
        _courier.IsClosed = true;
        Array.Fill(_isGivenUp, true);
    }

    private bool IsTrusted(Node node, int group) =>
        !_isGivenUp[group]
        && node.IsUp
        && !node.IsDying
        && node.Partitions[group].Replica
            is { Log.Health: < ReplicaHealth.Failed, Compaction.HasMissedCompaction: false } replica
        && _lastSound.GetValueOrDefault((node.Id, group)) == (replica, replica.Store.Generation);

    private void Act()
    {
        if (_courier.IsClosed)
            return;
        _world.At(World.Ms(_world.Random.Next(200)), Act, counts: false);
        var candidate = _nodes[_world.Random.Next(_nodes.Count)];
        var isDue =
            _coordinator is not { IsAlive: true }
            || (!_network.IsHealed && _world.Random.Chance(_coordinator.Node.PausedUntil > _world.Now ? 0.3 : 0.03));
        if (isDue && candidate.IsUp)
            _coordinator = new Coordinator(_world, _courier, _log, candidate);
        var group = _world.Random.Next(_tailing.Length);
        var node = _courier.Find(group);
        _courier.To(node, () => Read(node, group));
    }

    private void Read(Node node, int group)
    {
        if (_network.IsHealed || !IsTrusted(node, group))
            return;
        NodeContext.Observe(_tailing[group].FetchAsync(node, group));
        var status = node.Partitions[group].Status;
        var room = status.LastStableOffset - status.LogStartOffset;
        if (room > 0)
            NodeContext.Observe(
                new CommittedReader(_world, _fates)
                {
                    Position = status.LogStartOffset + _world.Random.NextInt64(room),
                }.FetchAsync(node, group)
            );
    }
}

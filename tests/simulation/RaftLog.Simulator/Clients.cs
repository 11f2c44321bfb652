using System.Buffers.Binary;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Writing;
using RaftLog.Simulator.Tiering;

namespace RaftLog.Simulator;

/// <summary>
/// Simulates producers, consumers and operators. A paused node handles their requests late, and a node that is down
/// never does.
/// </summary>
internal sealed class Clients(
    World world,
    Swarm swarm,
    IReadOnlyList<Node> nodes,
    IReadOnlyList<Node> machines,
    IReadOnlyList<RaftGroupId> groups,
    Invariants invariants,
    LostMembers lost
)
{
    /// <summary>
    /// The approximate start time of a run. Record and marker timestamps start here, regardless of the nodes' clocks.
    /// </summary>
    internal const long FirstTimestampMs = 1_767_225_600_000;

    private const long RetryAfterMs = 1500;
    private readonly PayloadPool _pool = new(poisonOnReturn: true);
    private readonly List<(RaftGroupId Group, Offset Offset, uint Crc)> _acknowledged = [];
    private readonly List<(int Group, bool OfFollower, Offset AtLeast, Task<Offset?> Answer)> _reads = [];
    private readonly Offset[] _acknowledgedEnd = new Offset[groups.Count];
    private readonly bool[] _hasLost = new bool[groups.Count];
    private readonly Producer[] _producers =
    [
        .. Enumerable.Range(0, groups.Count * 2).Select(i => new Producer(i / 2, i % 2 == 0 ? 1000 + i : -1)),
    ];
    private long _nextProducerId = 100_000;
    private int _values;

    /// <summary>The consumers' reads of the object store that have not completed.</summary>
    internal int PendingRemoteReads { get; private set; }

    internal long AcknowledgementsOf(int group)
    {
        var sum = 0L;
        foreach (var producer in _producers)
        {
            if (producer.Group == group)
                sum += producer.Acknowledged;
        }

        return sum;
    }

    internal void Act()
    {
        var choice = world.Random.Next(100);
        var group = world.Random.Next(groups.Count);
        var node = nodes[world.Random.Next(nodes.Count)];
        CheckReads();
        var leader = SomeLeader(group);
        if (choice < 70)
            Produce(_producers[world.Random.Next(_producers.Length)]);
        else if (choice < 80)
            ConfirmLater(world.Random.Chance(0.5) && leader is not null ? leader : node, group);
        else if (choice < 87 && leader is not null)
            On(leader, () => ReadByLease(leader, group));
        else if (choice < 91)
            On(node, () => NodeContext.Observe(ConsumeAsync(node, group)));
        else if (choice < 94 && swarm.Trims && leader is not null)
            On(leader, () => Trim(leader.Partitions[group]));
        else if (leader is not null && !swarm.IsOutage)
            On(leader, () => ReplaceLost(leader, group));
    }

    internal static uint CrcOf(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadUInt32BigEndian(batch[17..]);

    /// <summary>Records that a batch was acknowledged with acks=all.</summary>
    internal void RequireCommitted(int group, Offset offset, uint crc) =>
        _acknowledged.Add((groups[group], offset, crc));

    /// <summary>Checks an event's responses after the event, so that its commits are already known.</summary>
    internal void CheckAnswers()
    {
        foreach (var (group, offset, crc) in _acknowledged)
        {
            if (!invariants.Committed[group].Acknowledge(offset, crc, out var index))
                throw new ViolationException(
                    "AcknowledgedWritesSurvive",
                    $"{group} acknowledged a batch at {offset} that is not committed there"
                );
            invariants.AcknowledgedOnEnough(group.Partition, index, offset);
        }

        _acknowledged.Clear();
    }

    internal Node? Leader(int group)
    {
        Node? found = null;
        foreach (var node in nodes)
        {
            if (!node.IsUp || !node.Partitions[group].Replica.Node.IsLeader)
                continue;
            if (found is null || node.Partitions[group].Replica.Node.Term > found.Partitions[group].Replica.Node.Term)
                found = node;
        }

        return found;
    }

    /// <summary>
    /// Picks the leader half of the time, otherwise any node that considers itself the leader, as a client with stale
    /// metadata would.
    /// </summary>
    internal Node? SomeLeader(int group)
    {
        if (world.Random.Chance(0.5))
            return Leader(group);
        var found = (Node?)null;
        var believers = 0;
        foreach (var node in nodes)
        {
            if (node.IsUp && node.Partitions[group].Replica.Node.IsLeader && world.Random.Next(++believers) == 0)
                found = node;
        }

        return found;
    }

    /// <summary>Produces to each group whose acknowledgement count has not passed the given count.</summary>
    internal void ProduceUntilAcknowledged(long[] acknowledged)
    {
        foreach (var producer in _producers)
        {
            if (AcknowledgementsOf(producer.Group) <= acknowledged[producer.Group])
                Produce(producer);
        }
    }

    /// <summary>
    /// Handles a report of possible data loss. Only acknowledgements up to <paramref name="end"/> remain valid.
    /// </summary>
    internal void WereTold(int group, Offset end)
    {
        _acknowledgedEnd[group] = Offset.Min(_acknowledgedEnd[group], end);
        _hasLost[group] = true;
        _reads.RemoveAll(read => read.Group == group);
        _acknowledged.RemoveAll(response => response.Group == groups[group]);
        foreach (var producer in _producers)
        {
            if (producer.Group == group)
                producer.BeginAnew(_nextProducerId++);
        }
    }

    internal bool Transfer()
    {
        var group = world.Random.Next(groups.Count);
        var target = machines[world.Random.Next(machines.Count)];
        if (SomeLeader(group) is not { } leader)
            return false;
        On(leader, () => leader.Partitions[group].TransferLeadershipAsync(new NodeId(target.Id)));
        return true;
    }

    internal bool ChangeMembers()
    {
        var group = world.Random.Next(groups.Count);
        if (SomeLeader(group) is not { } leader)
            return false;
        On(leader, () =>
        {
            if (ChangeOf(leader.Partitions[group].Replica.Node.Configuration, group) is { } change)
                Change(leader, group, change);
        });
        return true;
    }

    private void On(Node node, Action action) =>
        world.AtAnyIncarnation(node, World.Ms(world.Random.Next(100) / 100.0), () =>
        {
            if (node.IsUp && !node.IsDying)
                action();
        });

    private void Produce(Producer producer)
    {
        if (producer.IsWaiting && world.Now - producer.SentAt < World.Ms(RetryAfterMs))
            return;
        if (producer.IsWaiting)
            world.Statistics.Sometimes("produce retried");
        var node = world.Random.Chance(0.05) ? nodes[world.Random.Next(nodes.Count)] : SomeLeader(producer.Group);
        if (node is null || !node.IsUp)
            return;
        if (!producer.IsWaiting || !producer.IsIdempotent)
            producer.Value = _values++;
        producer.IsWaiting = true;
        producer.SentAt = world.Now;
        var batch = Build(producer);
        var crc = CrcOf(batch.Payload.Span);
        var observer = new Observer(this, node, producer, producer.Id, producer.Value, crc);
        world.Note("produce", producer.Group, producer.Id, producer.Sequence, crc);
        world.AtAnyIncarnation(node, World.Ms(world.Random.Next(100) / 100.0), () =>
        {
            if (node.IsUp && !node.IsDying)
                node.Partitions[producer.Group].Produce(batch, AckLevel.Quorum, observer, 0);
            else
                batch.Payload.Release();
        });
    }

    private ProducedBatch Build(Producer producer)
    {
        var records = 1 + (producer.Value % 3);
        var builder = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                ProducerId = producer.Id,
                ProducerEpoch = (short)(producer.IsIdempotent ? 0 : -1),
                BaseSequence = producer.IsIdempotent ? producer.Sequence : -1,
            }
        );
        Span<byte> value = stackalloc byte[20 + (producer.Value * 37 % 200)];
        value.Clear();
        BinaryPrimitives.WriteInt32LittleEndian(value, producer.Value);
        for (var i = 0; i < records; i++)
        {
            if (swarm.Compaction is { } compaction)
                compaction.Append(builder, FirstTimestampMs + producer.Value, value);
            else
                builder.Append(FirstTimestampMs + producer.Value, default, value);
        }

        producer.Records = records;
        return new ProducedBatch
        {
            Payload = builder.ToPayload(_pool),
            RecordSpan = records,
            ProducerId = producer.Id,
            ProducerEpoch = (short)(producer.IsIdempotent ? 0 : -1),
            BaseSequence = producer.IsIdempotent ? producer.Sequence : -1,
        };
    }

    private void Answered(Node node, Producer producer, long id, int value, uint crc, in ProduceOutcome outcome)
    {
        if (node.IsDying)
            return;
        world.Note("answer", producer.Group, (long)outcome.Status, outcome.BaseOffset.Value, crc);
        var isCurrent = id == producer.Id && value == producer.Value && producer.IsWaiting;

        if (outcome.Status == ProduceStatus.OutOfOrderSequence && isCurrent && lost.MayForgetProducers(producer.Group))
        {
            producer.BeginAnew(_nextProducerId++);
            return;
        }

        // This applies even to a stale leader: it must confirm its leadership before it returns an error that clients
        // treat as fatal.
        if (outcome.Status == ProduceStatus.OutOfOrderSequence && producer.IsIdempotent && isCurrent)
            throw new ViolationException(
                "RetriesAreInOrder",
                $"producer {producer.Id} of group {producer.Group} at sequence {producer.Sequence} was refused"
            );
        if (outcome.Status != ProduceStatus.Ok)
        {
            if (outcome.Status == ProduceStatus.NotEnoughReplicas)
                world.Statistics.Sometimes("too few replicas");
            if (outcome.Status == ProduceStatus.NotLeader)
                world.Statistics.Sometimes("produce refused by a follower");
            producer.SentAt = Math.Min(producer.SentAt, world.Now - World.Ms(RetryAfterMs - 20));
            return;
        }

        RequireCommitted(producer.Group, outcome.BaseOffset, crc);
        world.Statistics.Sometimes("produce acknowledged");
        if (!isCurrent)
        {
            world.Statistics.Sometimes("duplicate recognised");
            return;
        }

        _acknowledgedEnd[producer.Group] = Offset.Max(
            _acknowledgedEnd[producer.Group],
            outcome.BaseOffset + producer.Records
        );
        producer.IsWaiting = false;
        producer.Sequence += producer.Records;
        producer.Acknowledged++;
    }

    /// <summary>
    /// Queues a read that must include all writes acknowledged before it was issued, rather than executed.
    /// </summary>
    private void ConfirmLater(Node node, int group)
    {
        var atLeast = _acknowledgedEnd[group];
        On(node, () =>
        {
            var partition = node.Partitions[group];
            _reads.Add(
                (
                    group,
                    !partition.Replica.Node.IsLeader,
                    Offset.Min(atLeast, _acknowledgedEnd[group]),
                    partition.ConfirmReadAsync()
                )
            );
        });
    }

    private void CheckReads()
    {
        for (var i = _reads.Count - 1; i >= 0; i--)
        {
            var (group, ofFollower, atLeast, response) = _reads[i];
            if (!response.IsCompleted)
                continue;
            _reads[i] = _reads[^1];
            _reads.RemoveAt(_reads.Count - 1);
            world.Statistics.Sometimes(
                response.Result is null ? "read failed"
                : ofFollower ? "read confirmed by a follower"
                : "read confirmed"
            );

            // A learner may have entries that the voters lost. It serves reads from that old history until it learns of
            // the new one.
            if (response.Result is { } confirmed && confirmed < atLeast && !(ofFollower && _hasLost[group]))
                throw new ViolationException(
                    "ConfirmedReadsAreFresh",
                    $"{groups[group]} answers {confirmed}, {atLeast} was acknowledged before"
                );
        }

        // Reads on a crashed node never complete, so drop the oldest.
        if (_reads.Count > 50)
            _reads.RemoveRange(0, 25);
    }

    /// <summary>
    /// A leader with a lease reads locally. The read must include everything previously returned to any client.
    /// </summary>
    private void ReadByLease(Node node, int group)
    {
        var partition = node.Partitions[group];
        if (!partition.Replica.Node.IsLeader || partition.Status.Health > ReplicaHealth.DiskFull)
            return;
        if (!partition.Replica.Node.TryLeaseRead(out var index, node.OverdueTicks))
        {
            world.Statistics.Sometimes("lease refused");
            return;
        }

        world.Statistics.Sometimes("lease read");
        var acknowledged = invariants.Committed[groups[group]].AcknowledgedIndex;
        if (index < acknowledged)
            throw new ViolationException(
                "LeaseReadsAreFresh",
                $"node {node.Id} {groups[group]} reads at {index} by its lease, {acknowledged} was acknowledged before"
            );
    }

    /// <summary>
    /// Checks that a fetch from any replica returns committed batches at the right offsets, or an error.
    /// </summary>
    private async Task ConsumeAsync(Node node, int group)
    {
        var partition = node.Partitions[group];
        var status = partition.Status;
        var room = status.HighWatermark - status.LogStartOffset;
        if (status.Health > ReplicaHealth.DiskFull || room <= 0)
            return;
        var from = status.LogStartOffset + world.Random.NextInt64(room);
        var read = partition.ReadFromDisk(from, 4000, atLeastOne: true, onlyStable: false);
        if (read.Status == ReadStatus.Remote)
        {
            PendingRemoteReads++;
            read = await partition.Tiering.ReadAsync(from, 4000, atLeastOne: true, onlyStable: false);
            PendingRemoteReads--;
        }

        if (read.Status is ReadStatus.StorageError or ReadStatus.Corrupt && node.IsCorruptionExpected[group])
            world.Statistics.Sometimes("damage found by a reader");
        using var batches = read.Batches;
        if (read.Status is ReadStatus.Ok or ReadStatus.NotInMemory && !(batches?.EndOffset > from))
            throw new ViolationException(
                "ConsumersNeverStall",
                $"node {node.Id} {groups[group]} has nothing for a consumer at {from}, below {status.HighWatermark}"
            );
        if (batches is null)
            return;
        var committed = invariants.Committed[groups[group]];
        world.Statistics.Sometimes("consumer read");
        foreach (var memory in batches.Batches)
        {
            var batch = memory.Span;
            var offset = new Offset(BinaryPrimitives.ReadInt64BigEndian(batch));
            if (!committed.Holds(offset, CrcOf(batch)) && committed.Compaction?.IsRestOfCommitted(batch) != true)
                throw new ViolationException(
                    "ConsumersSeeWhatIsCommitted",
                    $"node {node.Id} {groups[group]} serves a batch at {offset} that is not committed there"
                );
        }
    }

    private void Trim(Partition partition)
    {
        var status = partition.Status;
        var room = status.HighWatermark - status.LogStartOffset;
        if (room <= 0)
            return;
        var target = world.Random.Chance(0.3)
            ? status.HighWatermark
            : status.LogStartOffset + 1 + world.Random.NextInt64(room);
        invariants.Committed[partition.Id].TrimAskedFor(target);
        partition.TrimAsync(target);
    }

    /// <summary>
    /// Removes members whose replica was lost, as an operator would. The node's new replica joins like any other.
    /// </summary>
    private void ReplaceLost(Node leader, int group)
    {
        var configuration = leader.Partitions[group].Replica.Node.Configuration;
        foreach (var member in configuration.AllMembers())
        {
            if (!lost.IsLost(group, member) || (configuration.Voters.Count == 1 && configuration.IsVoter(member)))
                continue;
            world.Statistics.Sometimes("lost member replaced");
            Change(leader, group, new RaftConfigurationChange { Remove = [member.Node] });
            return;
        }

        // Gradually add healthy nodes back, first as learners and then as voters.
        var node = machines[world.Random.Next(machines.Count)];
        if (configuration.Find(node.Member.Node) is null)
            Change(leader, group, new RaftConfigurationChange { AddLearners = [node.Member] });
        else if (configuration.Learners.Contains(node.Member) && !lost.IsLost(group, node.Member))
            Change(leader, group, new RaftConfigurationChange { AddVoters = [node.Member] });
    }

    /// <summary>
    /// Requests a membership change, unless it would leave the group without a majority of intact voters.
    /// </summary>
    private void Change(Node leader, int group, RaftConfigurationChange change)
    {
        var partition = leader.Partitions[group];
        if (
            change.TargetFrom(partition.Replica.Node.Configuration) is { } target
            && lost.LeavesMajority(group, target.Voters)
        )
            partition.ChangeConfigurationAsync(change);
    }

    private RaftConfigurationChange? ChangeOf(RaftConfiguration configuration, int group)
    {
        var node = nodes[world.Random.Next(nodes.Count)];
        var other = nodes[world.Random.Next(nodes.Count)];
        var member = node.Member;
        if (lost.IsLost(group, member) || lost.IsLost(group, other.Member))
            return null;
        if (configuration.Learners.Contains(member))
        {
            world.Statistics.Sometimes("learner promoted");
            if (other != node && configuration.Voters.Contains(other.Member) && world.Random.Chance(0.5))
            {
                world.Statistics.Sometimes("two voters changed at once");
                return new RaftConfigurationChange { AddVoters = [member], Remove = [other.Member.Node] };
            }

            return new RaftConfigurationChange { AddVoters = [member] };
        }

        if (configuration.Find(member.Node) is null)
        {
            world.Statistics.Sometimes("learner added");
            return new RaftConfigurationChange { AddLearners = [member] };
        }

        if (!configuration.Voters.Contains(member) || configuration.Voters.Count < 2)
            return null;
        world.Statistics.Sometimes("voter removed");
        if (
            other != node
            && configuration.Voters.Contains(other.Member)
            && configuration.Voters.Count > 3
            && world.Random.Chance(0.5)
        )
        {
            world.Statistics.Sometimes("two voters changed at once");
            return new RaftConfigurationChange { Remove = [member.Node, other.Member.Node] };
        }

        return new RaftConfigurationChange { Remove = [member.Node] };
    }

    private sealed class Observer(Clients clients, Node node, Producer producer, long id, int value, uint crc)
        : IProduceObserver
    {
        public void Produced(int slot, in ProduceOutcome outcome) =>
            clients.Answered(node, producer, id, value, crc, outcome);

        public bool IsAwaited(int slot) => true;

        public void Paused(int slot, bool isPaused)
        {
            // A simulated producer limits its own in-flight batches.
        }
    }
}

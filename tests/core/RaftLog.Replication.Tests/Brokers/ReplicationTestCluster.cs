using Microsoft.Extensions.Time.Testing;
using RaftLog.Raft;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// Several brokers' replication layers in one thread: real hosts over simulated disks, one fake clock, and a network
/// that delivers in order unless a direction is cut. Everything that is due happens within <see cref="Run(int)"/>.
/// </summary>
internal sealed class ReplicationTestCluster : IDisposable
{
    internal static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    private readonly Queue<(NodeId To, Action<ReplicationHost> Deliver)> _inFlight = new();
    private readonly HashSet<(NodeId From, NodeId To)> _cuts = [];
    private readonly Queue<(NodeId To, Action<ReplicationHost> Deliver)> _late = new();
    private (NodeId From, NodeId To)? _slow;

    private readonly Dictionary<int, (IReadOnlyList<Member> Voters, PartitionSettings Settings)> _created = [];
    private int _processes;

    internal ReplicationTestCluster(int nodes = 3, ReplicationOptions? options = null)
    {
        Options = options ?? new ReplicationOptions { MaintenanceInterval = TimeSpan.FromHours(1) };
        TestNode[] all = [.. Enumerable.Range(1, nodes).Select(id => new TestNode(this, new NodeId(id)))];
        Nodes = all;
        foreach (var node in Nodes)
            node.Start();
    }

    internal FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    internal ReplicationOptions Options { get; }

    internal IReadOnlyList<TestNode> Nodes { get; }

    /// <summary>Message counts by kind, since the last <see cref="ForgetTraffic"/>.</summary>
    internal Dictionary<string, int> Traffic { get; } = [];

    /// <summary>Called on the sending thread before each message, with its sender, receiver and kind.</summary>
    internal Action<NodeId, NodeId, string>? Sending { get; set; }

    /// <summary>A kind of message that arrives only after a delay.</summary>
    internal (string Kind, TimeSpan Delay)? Delayed { get; set; }

    internal PayloadPool Payloads { get; } = new(poisonOnReturn: true);

    internal TestNode this[int id] => Nodes[id - 1];

    internal static RaftGroupId Group(int partition = 0) =>
        new(new Guid("11111111-2222-3333-4444-555555555555"), partition);

    /// <summary>Opens a partition on the nodes given, the first of which campaigns; all of them by default.</summary>
    internal void Open(int partition = 0, PartitionSettings? settings = null, params int[] nodes)
    {
        if (nodes.Length == 0)
            nodes = [.. Nodes.Select(n => n.Id.Value)];
        Member[] voters = [.. nodes.Select(id => this[id].Member)];
        _created[partition] = (voters, settings ?? new PartitionSettings());
        foreach (var id in nodes)
            OpenOn(id, partition);
    }

    /// <summary>Opens a partition with a witness on the last node, and a full replica on each other node.</summary>
    internal void OpenWithWitness(int partition = 0, PartitionSettings? settings = null)
    {
        Member[] voters = [.. Nodes.SkipLast(1).Select(n => n.Member), Nodes[^1].Witness];
        _created[partition] = (voters, settings ?? new PartitionSettings());
        foreach (var node in Nodes.SkipLast(1))
            OpenOn(node.Id.Value, partition);
        Nodes[^1].OpenWitness(partition, voters);
    }

    /// <summary>
    /// Opens the partition on one more node, with the voters it was created with, as every broker does.
    /// </summary>
    internal void OpenOn(int node, int partition = 0) =>
        this[node].Open(partition, _created[partition].Voters, _created[partition].Settings);

    /// <summary>
    /// The node that leads the partition in the highest term, of those that are up; null when none does.
    /// </summary>
    internal TestNode? Leader(int partition = 0)
    {
        TestNode? found = null;
        foreach (var node in Nodes)
        {
            if (!node.IsUp || !node.Has(partition) || !node.Partition(partition).Status.IsLeader)
                continue;
            if (
                found is null
                || node.Partition(partition).Status.LeaderEpoch > found.Partition(partition).Status.LeaderEpoch
            )
                found = node;
        }

        return found;
    }

    /// <summary>The voters a partition was created with.</summary>
    internal IReadOnlyList<Member> Voters(int partition = 0) => _created[partition].Voters;

    internal int NextProcess() => ++_processes;

    internal void Cut(int from, int to) => _cuts.Add((new NodeId(from), new NodeId(to)));

    internal void CutBoth(int left, int right)
    {
        Cut(left, right);
        Cut(right, left);
    }

    internal void Heal() => _cuts.Clear();

    /// <summary>From now on messages in this direction arrive only with <see cref="Hasten"/>.</summary>
    internal void Slow(int from, int to) => _slow = (new NodeId(from), new NodeId(to));

    internal void Hasten()
    {
        _slow = null;
        while (_late.TryDequeue(out var message))
            _inFlight.Enqueue(message);
    }

    internal void ForgetTraffic() => Traffic.Clear();

    /// <summary>Advances time in steps much shorter than a tick, and runs all due work.</summary>
    internal void Run(TimeSpan time)
    {
        for (var passed = TimeSpan.Zero; passed < time; passed += Step)
        {
            Time.Advance(Step);
            Settle();
        }
    }

    internal void Run(int milliseconds) => Run(TimeSpan.FromMilliseconds(milliseconds));

    /// <summary>Advances time until the condition holds, and returns the elapsed time.</summary>
    internal TimeSpan RunUntil(Func<bool> claim, int millisecondsMax, string what)
    {
        var start = Time.GetTimestamp();
        Settle();
        while (!claim())
        {
            var passed = Time.GetElapsedTime(start);
            Assert.True(
                passed < TimeSpan.FromMilliseconds(millisecondsMax),
                $"{what}: not within {millisecondsMax} ms"
            );
            Run(Step);
        }

        return Time.GetElapsedTime(start);
    }

    /// <summary>Lets time pass until the task is completed.</summary>
    internal T Await<T>(Task<T> task)
    {
        RunUntil(() => task.IsCompleted, 10_000, "a response");
        return task.Result;
    }

    /// <summary>Delivers and flushes until nothing is pending, without advancing time.</summary>
    internal void Settle()
    {
        bool worked;
        do
        {
            worked = false;
            while (_inFlight.TryDequeue(out var next))
            {
                worked = true;
                if (this[next.To.Value].Host is { } host)
                    next.Deliver(host);
            }

            foreach (var node in Nodes)
                worked |= node.FlushOne();
        } while (worked);
    }

    internal void Transmit(NodeId from, NodeId to, string what, Action<ReplicationHost> deliver, Action? drop = null)
    {
        Sending?.Invoke(from, to, what);
        Traffic[what] = Traffic.GetValueOrDefault(what) + 1;
        if (to.Value > Nodes.Count || _cuts.Contains((from, to)) || !this[to.Value].IsUp)
            drop?.Invoke();
        else if (Delayed is var (kind, delay) && kind == what)
            Time.CreateTimer(_ => _inFlight.Enqueue((to, deliver)), null, delay, Timeout.InfiniteTimeSpan);
        else if (_slow == (from, to))
            _late.Enqueue((to, deliver));
        else
            _inFlight.Enqueue((to, deliver));
    }

    internal ProducedBatch Batch(
        int records = 1,
        long producerId = -1,
        int sequence = -1,
        int valueBytes = 100,
        long timestampMs = 1_700_000_000_000
    )
    {
        var isIdempotent = producerId >= 0;
        var builder = new RaftLog.Records.RecordBatchBuilder(
            new RaftLog.Records.RecordBatchOptions
            {
                ProducerId = producerId,
                ProducerEpoch = (short)(isIdempotent ? 0 : -1),
                BaseSequence = sequence,
            }
        );
        var value = new byte[valueBytes];
        for (var i = 0; i < records; i++)
            builder.Append(timestampMs + i, "key"u8, value);
        return new ProducedBatch
        {
            Payload = builder.ToPayload(Payloads),
            RecordSpan = records,
            ProducerId = producerId,
            ProducerEpoch = (short)(isIdempotent ? 0 : -1),
            BaseSequence = sequence,
        };
    }

    /// <summary>Produces to the leader with acks=all, and waits up to two seconds for the response.</summary>
    internal ProduceOutcome Produce(
        int partition = 0,
        long producerId = -1,
        int sequence = -1,
        int valueBytes = 100,
        bool takesAppendTime = false
    )
    {
        var responses = new RecordingProduceObserver();
        var batch = Batch(1, producerId, sequence, valueBytes) with { UsesLogAppendTime = takesAppendTime };
        Leader(partition)!.Partition(partition).Produce(batch, AckLevel.Quorum, responses, 0);
        RunUntil(() => responses.Has(0), 2000, "an answer");
        return responses[0];
    }

    public void Dispose()
    {
        foreach (var node in Nodes)
            node.Stop();
    }
}

using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Server;
using RaftLog.Server.Configuration;

// Released names may become obsolete, but must keep working.
#pragma warning disable CS0618

namespace RaftLog.Upgrade.Tests;

/// <summary>
/// Programs that use only the public members of release 0.1.0. If one stops compiling, restore the member in the
/// product; do not edit the program.
/// </summary>
public class FirstReleaseProgramTests
{
    [Fact]
    public async Task Application_hosts_a_broker()
    {
        var cancel = TestContext.Current.CancellationToken;
        var options = new BrokerOptions { AutoCreateTopics = false };
        (options.Node.Id, options.Node.DataDir, options.Node.Rack) = (7, ":memory:", "east");
        (options.Listeners[0].Port, options.Admin.Port) = (0, 0);
        (options.Cluster.Name, options.Network.ConnectionsMax, options.Metrics.PerPartition) = ("shop", 100, false);
        options.TopicDefaults["retention.ms"] = "60000";
        options.Groups["group.initial.rebalance.delay.ms"] = "0";
        Assert.Empty(BrokerOptionsChecks.Of(options));

        await using var broker = await BrokerServer.StartAsync(options, new() { Time = TimeProvider.System }, cancel);

        using var http = new HttpClient { BaseAddress = new($"http://{broker.AdminEndpoint}") };
        foreach (var path in (string[])["healthz", "readyz", "startupz", "metrics"])
            Assert.True((await http.GetAsync(path, cancel)).IsSuccessStatusCode, path);
        Assert.Equal(broker.KafkaEndpoints[0].ToString(), broker.BootstrapServers);
        Assert.True(broker.IsFirstStart);
        await broker.StopAsync(TimeSpan.FromSeconds(1));
        Assert.True(broker.Completion.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Invalid_options_fail_the_start()
    {
        var options = new BrokerOptions();
        (options.Node.DataDir, options.Listeners[0].Port, options.Admin.Port) = (":memory:", 0, 0);
        options.TopicDefaults["retention.ms"] = "soon";

        await Assert.ThrowsAsync<BrokerStartException>(() =>
            BrokerServer.StartAsync(options, null, TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public void Three_Raft_nodes_replicate_entries_and_transfer_the_leadership()
    {
        var group = new Group(3);
        var (first, second) = (group.Nodes[0], group.Nodes[1]);
        first.Campaign();
        group.Run(ticks: 3);
        Assert.Equal(RaftRole.Leader, first.Role);

        var result = first.Propose(EntryKind.Data, 5, 0, new PayloadPool().Copy("five records"u8), out var entry);
        group.Run(ticks: 3);

        Assert.Equal(ProposeResult.Accepted, result);
        Assert.All(group.Nodes, node => Assert.Equal((entry.Index, new Offset(5)), (node.CommitIndex, node.EndOffset)));
        Assert.Equal(3, first.CountVotersFlushed(entry.Index));
        Assert.True(first.TryGetProgress(second.SelfId, out _));

        Assert.Equal(ProposeResult.Accepted, first.TransferLeadership(second.SelfId));
        group.Run(ticks: 3);

        Assert.All(group.Nodes, node => Assert.Equal(second.SelfId, node.LeaderId));
        Assert.DoesNotContain(group.Nodes, static node => node.IsAsleep || node.IsSuspect);
    }

    /// <summary>Raft nodes with logs in memory, and a network that delivers every message in order.</summary>
    private sealed class Group : IRandom
    {
        private readonly List<MemoryLog> _logs = [];
        private readonly Queue<(RaftMessage Message, LogEntry[] Entries)> _network = [];

        internal Group(int size)
        {
            var members = Enumerable.Range(1, size).Select(static id => new Member(new(id), Guid.NewGuid())).ToList();
            foreach (var member in members)
            {
                var restored = new RestoredState
                {
                    HardState = new(Term.None, NodeId.None, member.ReplicaUuid),
                    Configuration = new() { Voters = [.. members] },
                    FlushedIndex = default,
                    CommitIndex = default,
                };
                _logs.Add(new());
                RaftOptions options = new()
                {
                    SelfId = member.Node,
                    HeartbeatTicks = 1,
                    ElectionTimeoutTicks = 20,
                };
                Nodes.Add(new RaftNode(options, restored, _logs[^1], this));
            }
        }

        internal List<RaftNode> Nodes { get; } = [];

        public int Next(int exclusiveMax) => 0;

        internal void Run(int ticks)
        {
            Nodes.ForEach(Execute);
            for (var tick = 0; tick < ticks; tick++)
            {
                Nodes.ForEach(static node => node.Tick());
                Nodes.ForEach(Execute);
                while (_network.TryDequeue(out var sent))
                {
                    var receiver = Nodes[sent.Message.To.Value - 1];
                    receiver.Step(sent.Message, sent.Entries);
                    Execute(receiver);
                }
            }
        }

        private void Execute(RaftNode node)
        {
            var log = _logs[node.SelfId.Value - 1];
            while (node.TryTakeReady(out var ready))
            {
                Assert.Null(ready.TruncateFrom);
                log.Entries.AddRange(ready.Entries);
                foreach (var message in ready.Messages)
                {
                    var range = (int)message.PrevIndex.Value..(int)message.LastIndex.Value;
                    _network.Enqueue(
                        (message, message.Kind == RaftMessageKind.AppendEntries ? [.. log.Entries[range]] : [])
                    );
                }

                if (ready.HardState is { } state)
                    node.HardStatePersisted(state);
                if (!ready.Entries.IsEmpty)
                    node.EntriesFlushed(log.LastIndex, log.TermAt(log.LastIndex), ready.LogGeneration);
                node.Advance();
            }

            node.Validate();
        }
    }

    private sealed class MemoryLog : ILogView
    {
        public LogIndex FirstIndex => new(1);

        public LogIndex LastIndex => new(Entries.Count);

        public Offset EndOffset => Entries.LastOrDefault().EndOffset;

        /// <summary>A later release added this member. <c>InterfaceTests</c> keeps its default body.</summary>
        public long PendingBytes => 0;

        internal List<LogEntry> Entries { get; } = [];

        public Term TermAt(LogIndex index) => index.Value == 0 ? Term.None : Entries[(int)index.Value - 1].Term;

        public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter) =>
            new(Entries.Take((int)notAfter.Value).Count(entry => entry.Term <= term));

        public LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax) => last;
    }
}

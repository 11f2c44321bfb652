using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests;

/// <summary>Two transports under network faults, peer restarts and slow peers.</summary>
public class LinkTests
{
    private static readonly RaftGroupId Group = new(new Guid("11111111-2222-3333-4444-555555555555"), 7);

    private static readonly Func<PeerTransportOptions, PeerTransportOptions> Quick = static options =>
        options with
        {
            PingInterval = TimeSpan.FromMilliseconds(50),
            ReconnectDelayMin = TimeSpan.FromMilliseconds(5),
            ReconnectDelayMax = TimeSpan.FromMilliseconds(20),
        };

    [Fact]
    public async Task Appends_arrive_in_order_and_split_ones_without_a_gap()
    {
        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            options with
            {
                AppendBytesMax = 40_000,
            }
        );
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var log = new FakeLog(a.Options.Payloads, 10_000);
        for (var i = 0; i < 300; i++)
            a.Transport.Send(Group, FakeLog.Append(a, b, i * 9, (i + 1) * 9, sequence: i), log);
        await b.Pulse.UntilAsync(() => b.Received.LastOrDefault()?.Message.LastIndex.Value == 2700, "the last append");

        var expected = 0L;
        foreach (var received in b.Received)
        {
            Assert.Equal(expected, received.Message.PrevIndex.Value);
            Assert.Equal(received.Message.LastIndex, received.Entries[^1].LastIndex);
            foreach (var entry in received.Entries)
                Assert.Equal(++expected, entry.Index.Value);
            for (var i = 0; i < received.Entries.Length; i++)
                Assert.StartsWith(
                    $"{FakeLog.ByteOf(received.Entries[i].Index.Value):X2}",
                    received.Payloads[i],
                    StringComparison.Ordinal
                );
        }

        Assert.Equal(0, a.Unreachable);
    }

    [Fact]
    public async Task A_peer_that_has_moved_is_reached_at_its_fallback_address()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        await using var b = await TestPeer.StartAsync(2);
        await using var successor = await TestPeer.StartAsync(3);
        b.Introduce(a);

        a.Introduce(b, successor.Address with { Fallback = b.Address });

        await a.UntilConnectedAsync();
        await a.LoggedAsync(LogLevel.Warning, "If the seed has moved, update cluster.seeds");
    }

    [Fact]
    public async Task A_peer_that_does_not_read_uses_only_its_budget_and_then_gets_every_entry_once()
    {
        const int Entries = 1000;
        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            options with
            {
                AppendQueueBytesMax = 1 << 20,
            }
        );
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        using var stall = new DeliveryStall(b, static _ => true);
        var log = new FakeLog(a.Options.Payloads, 64 * 1024);

        for (var i = 0; i < Entries; i++)
            a.Transport.Send(Group, FakeLog.Append(a, b, i, i + 1), log);
        var queued = a.Status.QueueBytes;
        stall.Resume();
        await b.Pulse.UntilAsync(
            () => b.Received.LastOrDefault()?.Message.LastIndex.Value == Entries,
            "the last entry"
        );

        Assert.InRange(queued, 0, 3 << 20);
        Assert.Equal(
            Enumerable.Range(1, Entries).Select(static i => (long)i),
            b.Received.SelectMany(static received => received.Entries).Select(static entry => entry.Index.Value)
        );
        Assert.Equal((0, 0), (a.Status.MessagesDropped, a.Unreachable));
    }

    [Fact]
    public async Task Groups_are_spread_over_the_replication_lanes_and_each_stays_in_order()
    {
        const int Groups = 64,
            Appends = 20;
        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            options with
            {
                ReplicationLanes = 4,
            }
        );
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var log = new FakeLog(a.Options.Payloads, 100);
        using var stall = new DeliveryStall(b, static message => message.Sequence == 1);

        // The first append blocks its lane.
        a.Transport.Send(Group with { Partition = -1 }, FakeLog.Append(a, b, 0, 1, sequence: 1), log);
        for (var i = 0; i < Groups * Appends; i++)
            a.Transport.Send(
                Group with
                {
                    Partition = 3 * (i % Groups),
                },
                FakeLog.Append(a, b, i / Groups, (i / Groups) + 1),
                log
            );
        await b.UntilReceivedAsync(1);
        stall.Resume();
        await b.UntilReceivedAsync((Groups * Appends) + 1);

        Assert.Equal(
            4,
            a.Logs.Lines.Count(static line => line.Text.Contains("(Replication)", StringComparison.Ordinal))
        );
        Assert.All(
            b.Received.GroupBy(static received => received.Group, static received => received.Message.PrevIndex.Value),
            static indexes => Assert.Equal(indexes.Order(), indexes)
        );
    }

    [Fact]
    public async Task A_group_with_large_entries_does_not_delay_other_groups()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        using var stall = new DeliveryStall(b, static message => message.Sequence == 1);
        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 1, sequence: 1), new FakeLog(a.Options.Payloads, 5 << 20));
        await stall.Began;

        var other = Group with { Partition = 0 };
        a.Transport.Send(other, FakeLog.Append(a, b, 0, 1), new FakeLog(a.Options.Payloads, 100));
        await b.UntilReceivedAsync(1);
        stall.Resume();
        await b.UntilReceivedAsync(2);

        Assert.Equal([other, Group], b.Received.Select(static received => received.Group));
    }

    [Fact]
    public async Task Every_other_heartbeat_arrives_while_one_connection_is_stalled()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        using var stall = new DeliveryStall(b, static _ => true);
        var vote = FakeLog.Append(a, b, 0, 0) with { Kind = RaftMessageKind.VoteRequest };
        a.Transport.Send(Group, vote, new FakeLog(a.Options.Payloads, 0));
        await stall.Began;

        a.Transport.SendHeartbeat(b.Node, default);
        a.Transport.SendHeartbeat(b.Node, default);

        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 1, "one of two heartbeats");
        stall.Resume();
        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 2, "the other heartbeat");
    }

    [Fact]
    public async Task Heartbeats_wait_behind_the_appends_of_a_lane_that_keeps_losing_its_connection()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await using var proxy = new FaultProxy(b.Address);
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();
        for (var losses = 1; losses <= 2; losses++)
        {
            proxy.Cut();
            await a.Pulse.UntilAsync(
                () =>
                    a.Status is { IsConnected: true, IsBulkConnected: true } status && status.Reconnects >= 5 * losses,
                "all lanes reconnect"
            );
        }

        using var stall = new DeliveryStall(b, static message => message.Kind == RaftMessageKind.AppendEntries);
        var log = new FakeLog(a.Options.Payloads, 5 << 20);
        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 1), log);
        await stall.Began;

        a.Transport.SendHeartbeat(b.Node, default);
        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 0) with { Kind = RaftMessageKind.VoteRequest }, log);
        await b.UntilReceivedAsync(1);
        var early = b.Heartbeats.Length;
        stall.Resume();

        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 1, "the heartbeat");
        Assert.Equal(0, early);
    }

    [Fact]
    public async Task A_low_connection_limit_leaves_one_replication_lane()
    {
        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            options with
            {
                ReplicationLanes = 8,
                ConnectionsMax = 4,
            }
        );
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);

        Assert.Single(a.Logs.Lines, static line => line.Text.Contains("(Replication)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_dropped_connection_is_reestablished_and_the_groups_are_notified()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        await using var b = await TestPeer.StartAsync(2, configure: Quick);
        await using var proxy = new FaultProxy(b.Address);
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();
        a.Transport.SendHeartbeat(b.Node, default);
        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 1, "a heartbeat");

        proxy.Refuse();
        await a.Pulse.UntilAsync(
            () => !a.Status.IsConnected && !a.Status.IsBulkConnected && a.Unreachable >= 2 && a.WasDisconnected,
            "the end of the lanes"
        );
        a.Transport.SendHeartbeat(b.Node, default);
        Assert.True(a.Status.MessagesDropped >= 1);
        proxy.Heal();
        await a.UntilConnectedAsync();
        a.Transport.SendHeartbeat(b.Node, default);
        await b.Pulse.UntilAsync(() => b.Heartbeats.Length >= 2, "a heartbeat after the reconnection");

        // Messages were dropped while disconnected, so leaders are notified to probe again immediately.
        await a.Pulse.UntilAsync(() => a.Unreachable >= 3, "the word after the reconnection");
        Assert.True(a.Status.Reconnects >= 2);
        Assert.Contains(a.Logs.Of(LogLevel.Warning), static line => line.Contains("lost", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task The_loss_of_one_lane_does_not_report_the_peer_as_disconnected(int lane)
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await using var proxy = new FaultProxy(b.Address);
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();

        proxy.Cut(lane);
        await a.Pulse.UntilAsync(() => a.Unreachable > 0, "the notification");

        Assert.False(a.WasDisconnected);
    }

    [Fact]
    public async Task A_connection_into_a_black_hole_is_noticed_by_its_silence()
    {
        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            Quick(options) with
            {
                SilenceMax = TimeSpan.FromMilliseconds(500),
            }
        );
        await using var b = await TestPeer.StartAsync(2, configure: Quick);
        await using var proxy = new FaultProxy(b.Address);
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();

        proxy.Swallow();
        await a.Pulse.UntilAsync(() => !a.Status.IsConnected && !a.Status.IsBulkConnected, "the silence");

        await a.LoggedAsync(LogLevel.Warning, "lost");
        Assert.Contains(
            "no data received for 500 ms",
            a.Logs.Lines.First(static line => line.Event == 3002).Text,
            StringComparison.Ordinal
        );
        proxy.Heal();
        await a.UntilConnectedAsync();
    }

    [Fact]
    public async Task Idle_connections_skip_pings()
    {
        const int Intervals = 3 * Liveness.SkippedPingsMax;
        var time = new FakeTimeProvider();
        await using var a = await TestPeer.StartAsync(1, configure: WithTime);
        await using var b = await TestPeer.StartAsync(2, configure: WithTime);
        a.Introduce(b);
        await a.UntilConnectedAsync();
        var lanes = a.Transport.Lanes.ToList();

        for (var i = 0; i < Intervals; i++)
        {
            time.Advance(a.Options.PingInterval);
            await a.Pulse.UntilAsync(
                () => lanes.TrueForAll(static lane => lane.Current is { AwaitsPong: false }),
                "the pongs"
            );
        }

        var pingsOfOtherLanes = Intervals / (Liveness.SkippedPingsMax + 1);
        Assert.All(lanes, lane =>
            Assert.Equal(lane.Kind == LaneKind.Urgent ? Intervals : pingsOfOtherLanes, (int?)lane.Current?.PingsSent)
        );

        PeerTransportOptions WithTime(PeerTransportOptions options) =>
            options with
            {
                Time = time,
                SilenceMax = TimeSpan.FromSeconds(2),
            };
    }

    [Fact]
    public async Task A_lost_ping_makes_a_peer_backlogged_only_until_the_next_pong()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        await using var b = await TestPeer.StartAsync(2, configure: Quick);
        await using var proxy = new FaultProxy(b.Address) { Swallowed = a.Pulse.Beat };
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();

        proxy.Swallow();
        await a.Pulse.UntilAsync(() => a.Transport.IsBacklogged(b.Node), "a pong is overdue");
        proxy.Resume();

        await a.Pulse.UntilAsync(() => !a.Transport.IsBacklogged(b.Node), "the backlog ends");
    }

    [Fact]
    public async Task An_extended_read_timeout_replaces_the_configured_one()
    {
        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            Quick(options) with
            {
                SilenceMax = TimeSpan.FromMilliseconds(500),
            }
        );
        await using var b = await TestPeer.StartAsync(2, configure: Quick);
        await using var proxy = new FaultProxy(b.Address);
        a.Transport.ExtendReadTimeout(TimeSpan.FromSeconds(1));
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();

        proxy.Swallow();
        await a.LoggedAsync(LogLevel.Warning, "no data received for 1000 ms");
    }

    [Fact]
    public async Task A_restarted_peer_is_known_by_its_new_incarnation()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        var b = await TestPeer.StartAsync(2, configure: Quick);
        b.Introduce(a);
        await b.UntilConnectedAsync();
        b.Transport.SendHeartbeat(a.Node, default);
        await a.Pulse.UntilAsync(() => a.Heartbeats.Length == 1, "the first incarnation's heartbeat");
        var first = b.Options.Incarnation;
        await b.DisposeAsync();

        await using var again = await TestPeer.StartAsync(2, configure: Quick);
        again.Introduce(a);
        await again.UntilConnectedAsync();
        again.Transport.SendHeartbeat(a.Node, default);
        await a.Pulse.UntilAsync(() => a.Heartbeats.Length == 2, "the second incarnation's heartbeat");

        Assert.Equal(
            [first, again.Options.Incarnation],
            a.Heartbeats.Select(static heartbeat => heartbeat.Incarnation)
        );
        Assert.NotEqual(first, again.Options.Incarnation);
    }

    [Fact]
    public async Task An_incoming_connection_from_a_restarted_peer_closes_its_stale_connections()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        await using var b = await TestPeer.StartAsync(2);
        await using var proxy = new FaultProxy(b.Address);
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();
        await using var again = await TestPeer.StartAsync(2, configure: Quick);

        // Simulates a power loss: the old peer sends nothing more, not even a FIN or RST.
        proxy.Swallow();
        proxy.Target = again.Address;
        again.Introduce(a);
        await a.Pulse.UntilAsync(
            () =>
                a.Status is { IsConnected: false, IsBulkConnected: false, LastFailure: { } failure }
                && failure.Contains("restarted", StringComparison.Ordinal),
            "the former connections' end"
        );
        proxy.Heal();
        await a.UntilConnectedAsync();
        a.Transport.SendHeartbeat(again.Node, new NodeHeartbeat(new QuiesceDigest(3, 4)));

        await again.Pulse.UntilAsync(() => again.Heartbeats.Length == 1, "a heartbeat for the present self");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hundred_megabytes_of_entries_delay_no_heartbeat_and_no_vote(bool isInMemory)
    {
        const int entries = 100;
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var log = new FakeLog(a.Options.Payloads, 1 << 20) { MemoryFrom = isInMemory ? 1 : long.MaxValue };

        // Blocks the replication lane at its third message.
        using var stall = new DeliveryStall(b, static message =>
            message.Kind == RaftMessageKind.AppendEntries && message.PrevIndex.Value == 2
        );
        a.Transport.Send(Group, FakeLog.Append(a, b, 0, entries), log);
        await b.UntilReceivedAsync(2);
        a.Transport.SendHeartbeat(b.Node, default);
        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 0) with { Kind = RaftMessageKind.VoteRequest }, log);
        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 1, "a heartbeat beside the entries");
        await b.Pulse.UntilAsync(
            () => b.Received.Any(static received => received.Message.Kind == RaftMessageKind.VoteRequest),
            "a vote beside the entries"
        );
        Assert.Equal(3, b.Received.Length);

        stall.Resume();
        await b.UntilReceivedAsync(entries + 1);
        Assert.Equal(
            Enumerable.Range(0, entries).Select(static i => (long)i),
            b.Received.Where(static received => received.Message.Kind == RaftMessageKind.AppendEntries)
                .Select(static received => received.Message.PrevIndex.Value)
        );
    }

    [Fact]
    public async Task An_append_from_memory_does_not_overtake_one_that_is_read_from_disk()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        using var mayRead = new ManualResetEventSlim();
        var log = new FakeLog(a.Options.Payloads, 100) { MemoryFrom = 11, OnRead = mayRead.Wait };
        var other = Group with { Partition = 8 };

        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 10), log);
        a.Transport.Send(Group, FakeLog.Append(a, b, 10, 20), log);
        a.Transport.Send(Group, FakeLog.Append(a, b, 20, 20), log);
        a.Transport.Send(other, FakeLog.Append(a, b, 10, 20), log);
        await b.UntilReceivedAsync(1);
        Assert.Equal(other, b.Received[0].Group);
        mayRead.Set();
        await b.UntilReceivedAsync(2);

        await b.Pulse.UntilAsync(() => b.Received[^1].Message.LastIndex.Value == 20, "the last append");
        Assert.Equal(
            Enumerable.Range(1, 20).Select(static i => (long)i),
            b.Received.Skip(1).SelectMany(static received => received.Entries).Select(static entry => entry.Index.Value)
        );
    }

    [Fact]
    public async Task Entries_are_not_sent_after_leadership_of_their_term_is_lost()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var log = new FakeLog(a.Options.Payloads, 100) { MemoryFrom = long.MaxValue, LedTerm = new Term(2) };

        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 10, term: 1), log);
        a.Transport.Send(Group, FakeLog.Append(a, b, 10, 20, term: 2), log);
        await b.UntilReceivedAsync(1);

        Assert.Equal(2, Assert.Single(b.Received).Message.Term.Value);
        Assert.Equal(1, a.Status.MessagesDropped);
    }

    [Fact]
    public async Task Peers_can_be_added_readdressed_and_removed_at_run_time()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        await using var b = await TestPeer.StartAsync(2);
        await using var c = await TestPeer.StartAsync(3);
        a.Introduce(b);
        await a.UntilConnectedAsync();

        a.Transport.SetPeers(
            new Dictionary<NodeId, PeerAddress>
            {
                [b.Node] = b.Address,
                [c.Node] = c.Address,
                [a.Node] = a.Address,
            }
        );
        await a.Pulse.UntilAsync(
            () => a.Transport.ListPeers().Count(static peer => peer.IsConnected) == 2,
            "both peers"
        );
        a.Transport.SetPeers(new Dictionary<NodeId, PeerAddress> { [c.Node] = b.Address });
        await a.Pulse.UntilAsync(
            () => a.Logs.Lines.Any(static line => line.Event is 3003 or 3004),
            "node 2 at node 3's address"
        );
        Assert.False(a.Status.IsConnected);
        a.Transport.SetPeers(new Dictionary<NodeId, PeerAddress> { [c.Node] = c.Address });
        await a.UntilConnectedAsync();

        Assert.Equal(c.Node, a.Status.Node);
    }

    [Fact]
    public async Task The_round_trip_is_measured()
    {
        await using var a = await TestPeer.StartAsync(1, configure: Quick);
        await using var b = await TestPeer.StartAsync(2, configure: Quick);
        await TestPeer.ConnectAsync(a, b);

        // Bytes are counted after the read or write, so a pong can precede both counts. The next pong triggers another
        // check.
        await a.Pulse.UntilAsync(
            () => a.Status is { RoundTrip.Ticks: > 0, BytesReceived: > 0, BytesSent: > 0, Version: 2 },
            "a pong, and the bytes that it took"
        );
    }
}

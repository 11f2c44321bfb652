using RaftLog.PeerProtocol;
using RaftLog.Raft;

namespace RaftLog.Simulator;

/// <summary>
/// Delivers messages between nodes, with loss, duplication, delay and reordering. Each direction of a link can be cut
/// separately.
/// </summary>
internal sealed class Network(World world, Swarm swarm, Invariants invariants)
{
    private const long FrameBytesMax = 2000;

    /// <summary>The maximum message delay, long enough for several elections.</summary>
    private const double LatestMs = 6000;

    /// <summary>
    /// Each report makes every group resend, so unbounded reports would multiply. The real transport reports once per
    /// outage.
    /// </summary>
    private const int PendingLossReportsMax = 8;
    private readonly Dictionary<(int Sender, int Incarnation, NodeId Peer), int> _lossReports = [];
    private readonly Dictionary<(NodeId From, NodeId To), long> _lastArrivals = [];
    private readonly HashSet<(int From, int To)> _cuts = [];
    private readonly (double Rate, long Until)[] _weather = new (double, long)[(int)FaultKind.Reordering + 1];

    internal Dictionary<int, Node> Nodes { get; } = [];

    internal bool IsHealed { get; private set; }

    /// <summary>The latest arrival time of any message sent so far.</summary>
    internal long LastArrival { get; private set; }

    internal void Cut(int from, int to) => _cuts.Add((from, to));

    internal void Join() => _cuts.Clear();

    /// <summary>
    /// Drops, duplicates, delays by seconds or reorders a share of all messages for the given duration.
    /// </summary>
    internal void Turn(FaultKind weather, double rate, long duration) =>
        _weather[(int)weather] = (rate, world.Now + duration);

    /// <summary>Ends network faults. New messages all arrive promptly, in any order.</summary>
    internal void Heal()
    {
        IsHealed = true;
        Join();
    }

    internal IPeerTransport Of(Node node) => new Link(this, node);

    internal IPeerCalls CallsOf(Node node, TimeProvider time) => new Calls(this, node, time);

    private void Send(Node sender, RaftGroupId group, RaftMessage message, IEntrySource source)
    {
        world.Sent();
        invariants.Grants.Sent(group, message);
        if (message.Kind != RaftMessageKind.AppendEntries || message.LastIndex <= message.PrevIndex)
        {
            Transmit(sender, group, message, []);
            return;
        }

        var entries = new List<LogEntry>();
        if (swarm.KeepsMessageOrder)
            SendInOrder(sender, group, message, source);
        else if (source.TryReadFromMemory(message.PrevIndex + 1, message.LastIndex, FrameBytesMax, entries))
            SendRange(sender, group, message, entries, source);
        else
            ReadLater(sender, group, message, source);
    }

    private void ReadLater(Node sender, RaftGroupId group, RaftMessage message, IEntrySource source) =>
        world.At(sender, World.Ms(world.Random.Next(300) / 100.0), () =>
        {
            world.Statistics.Sometimes("entries for a follower read from disk");
            var entries = new List<LogEntry>();
            if (source.TryRead(message.Term, message.PrevIndex + 1, message.LastIndex, FrameBytesMax, entries))
                SendRange(sender, group, message, entries, source);
        });

    /// <summary>Reads and sends a whole append in one event, so that no later append overtakes a part of it.</summary>
    private void SendInOrder(Node sender, RaftGroupId group, RaftMessage message, IEntrySource source) =>
        world.At(sender, 0, () =>
        {
            for (List<LogEntry> entries = []; message.PrevIndex < message.LastIndex; entries.Clear())
            {
                if (!source.TryRead(message.Term, message.PrevIndex + 1, message.LastIndex, int.MaxValue, entries))
                    return;
                Transmit(sender, group, message with { LastIndex = entries[^1].LastIndex }, [.. entries]);
                message = message with { PrevIndex = entries[^1].LastIndex, PrevTerm = entries[^1].Term };
            }
        });

    private void SendRange(
        Node sender,
        RaftGroupId group,
        RaftMessage message,
        List<LogEntry> entries,
        IEntrySource source
    )
    {
        var last = entries[^1];
        Transmit(sender, group, message with { LastIndex = last.LastIndex }, [.. entries]);
        if (last.LastIndex < message.LastIndex)
            ReadLater(sender, group, message with { PrevIndex = last.LastIndex, PrevTerm = last.Term }, source);
    }

    private void Transmit(Node sender, RaftGroupId group, RaftMessage message, LogEntry[] entries)
    {
        var copies = 1;
        if (sender.IsDying)
            copies = 0;
        else if (!IsHealed && _cuts.Contains((message.From.Value, message.To.Value)))
            copies = Lose(sender, message.To);
        else if (Strikes(FaultKind.Loss))
            copies = Lose(sender, message.To);
        else if (Strikes(FaultKind.Duplication))
            copies = 2;
        for (var i = 0; i < copies; i++)
        {
            if (i > 0)
                Share(message, entries);
            Schedule(sender, group, message, entries);
        }

        if (copies == 0)
            Drop(entries);
        else
            message.Chunk?.AddReference();
    }

    private void Schedule(Node sender, RaftGroupId group, RaftMessage message, LogEntry[] entries)
    {
        var delay = Delay();
        if (swarm.KeepsMessageOrder)
        {
            var link = (message.From, message.To);
            _lastArrivals[link] = Math.Max(_lastArrivals.GetValueOrDefault(link), world.Now + delay);
            delay = _lastArrivals[link] - world.Now;
        }

        if (!Nodes.TryGetValue(message.To.Value, out var receiver))
            return;
        var (from, to) = (sender.Incarnation, receiver.Incarnation);
        LastArrival = Math.Max(LastArrival, world.Now + delay);
        world.AtAnyIncarnation(receiver, delay, () =>
        {
            world.Note(message.Kind, message.From.Value, message.To.Value, message.Term.Value, message.LastIndex.Value);
            if (!receiver.IsUp)
                world.Statistics.Sometimes("message to a node that is down");
            else if (receiver.Incarnation != to || sender.Incarnation != from)
                world.Statistics.Sometimes("message across incarnations");
            receiver.Deliver(group, message, entries);
        });
    }

    /// <summary>
    /// Sends a broker-level message that covers all groups. Heartbeats are timer-driven, so they do not count as
    /// events.
    /// </summary>
    private void SendBare(Node sender, NodeId to, bool counts, Action<Node> deliver)
    {
        if (sender.IsDying || !Nodes.TryGetValue(to.Value, out var receiver))
            return;
        if ((!IsHealed && _cuts.Contains((sender.Id, to.Value))) || Strikes(FaultKind.Loss))
            return;
        for (var copies = Strikes(FaultKind.Duplication) ? 2 : 1; copies > 0; copies--)
        {
            var delay = Delay();
            LastArrival = Math.Max(LastArrival, world.Now + delay);
            world.AtAnyIncarnation(
                receiver,
                delay,
                () =>
                {
                    if (!receiver.IsDying)
                        deliver(receiver);
                },
                counts
            );
        }
    }

    /// <summary>
    /// Sends an RPC. The request and the response are subject to the usual faults. A node that is down refuses the
    /// call, and an unreachable node never responds.
    /// </summary>
    private Task<ReadOnlyMemory<byte>> Ask(
        Node sender,
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var (response, incarnation, from) = (
            new TaskCompletionSource<ReadOnlyMemory<byte>>(),
            sender.Incarnation,
            sender.Identity
        );
        cancellationToken.Register(() =>
        {
            if (response.TrySetCanceled(cancellationToken))
                world.Statistics.Sometimes("look without an answer");
        });
        SendBare(sender, to, counts: true, asked =>
        {
            var said = asked.Forming?.Answer(from, kind, request);
            world.Note("look", sender.Id, asked.Id, said is null ? 0 : 1, 0);
            SendBare(asked, from.Node, counts: true, asker =>
            {
                if (asker.Incarnation != incarnation)
                    return;
                if (said is { } bytes)
                    response.TrySetResult(bytes);
                else
                    response.TrySetException(new PeerCallException("connection refused"));
            });
        });
        return response.Task;
    }

    private long Delay()
    {
        var delay = 0.05 + (world.Random.Next((IsHealed ? 1 : swarm.DelayMaxMs) * 100) / 100.0);
        if (Strikes(FaultKind.LongDelays))
            delay += world.Random.Next(3000);
        if (Strikes(FaultKind.Reordering))
            delay *= world.Random.Next(30);
        return World.Ms(Math.Min(delay, LatestMs));
    }

    private bool Strikes(FaultKind weather)
    {
        var (rate, until) = _weather[(int)weather];
        if (IsHealed || world.Now >= until || !world.Random.Chance(rate))
            return false;
        world.Statistics.MessagesStruck++;
        return true;
    }

    private int Lose(Node sender, NodeId peer)
    {
        var link = (sender.Id, sender.Incarnation, peer);
        if (!world.Random.Chance(0.2) || _lossReports.GetValueOrDefault(link) == PendingLossReportsMax)
            return 0;
        _lossReports[link] = _lossReports.GetValueOrDefault(link) + 1;
        world.At(sender, World.Ms(1), () =>
        {
            _lossReports[link]--;
            sender.Host?.Peers.PeerUnreachable(peer, isDisconnected: true);
        });
        return 0;
    }

    private static void Share(in RaftMessage message, LogEntry[] entries)
    {
        message.Chunk?.AddReference();
        foreach (var entry in entries)
            entry.Payload?.AddReference();
    }

    private static void Drop(LogEntry[] entries)
    {
        foreach (var entry in entries)
            entry.Payload?.Release();
    }

    private sealed class Calls(Network network, Node node, TimeProvider time) : IPeerCalls
    {
        public TimeProvider Time => time;

        public Task<ReadOnlyMemory<byte>> CallUntilAsync(
            NodeId to,
            byte kind,
            ReadOnlyMemory<byte> request,
            CancellationToken deadline
        ) => network.Ask(node, to, kind, request, deadline);
    }

    private sealed class Link(Network network, Node node) : IPeerTransport
    {
        public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries) =>
            network.Send(node, group, message, entries);

        public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat)
        {
            var incarnation = node.IncarnationId;
            network.SendBare(node, to, counts: false, peer =>
                peer.Host?.Peers.HeartbeatReceived(new NodeId(node.Id), incarnation, heartbeat)
            );
        }

        public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point)
        {
            var (incarnation, agreed) = (node.IncarnationId, point);
            network.SendBare(node, to, counts: true, peer =>
                peer.Host?.Peers.QuiesceReceived(new NodeId(node.Id), incarnation, step, agreed)
            );
        }

        public void ExtendReadTimeout(TimeSpan timeout)
        {
            // Simulated links break only by injected faults.
        }

        // A backlog affects only a broker with over a thousand awake groups; a simulated node has a few.
        public bool IsBacklogged(NodeId peer) => false;
    }
}

using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// The outbound link to one peer: its lanes, and the choice between them. Notifies the Raft groups when messages are
/// lost.
/// </summary>
internal sealed class PeerLink : IThreadPoolWorkItem, IAsyncDisposable
{
    private const int LargeEntryBytes = 4 << 20;

    private readonly TransportContext _context;
    private readonly OutboundLane _heartbeat;
    private readonly OutboundLane[] _replication;
    private readonly OutboundLane _largeEntries;
    private volatile bool _usesHeartbeatLane;
    private volatile OutboundLane? _failing;
    private int _isOverBudget;
    private int _droppedWhileDown;

    internal PeerLink(TransportContext context, NodeId node, PeerAddress address, int replicationLanes)
    {
        _context = context;
        Node = node;
        Address = address;
        Urgent = new OutboundLane(context, this, LaneKind.Urgent);
        _heartbeat = new OutboundLane(context, this, LaneKind.Heartbeat);
        Bulk = new OutboundLane(context, this, LaneKind.Bulk);
        var backlogBytesMax = context.Options.AppendQueueBytesMax / replicationLanes;
        _replication = new OutboundLane[replicationLanes];
        for (var i = 0; i < replicationLanes; i++)
            _replication[i] = NewAppendLane(LaneKind.Replication, backlogBytesMax);
        _largeEntries = NewAppendLane(LaneKind.LargeEntries, Math.Min(backlogBytesMax, LargeEntryBytes));
        Lanes = [Urgent, _heartbeat, Bulk, _largeEntries, .. _replication];
    }

    internal NodeId Node { get; }

    /// <summary>Only its <see cref="PeerAddress.Fallback"/> changes. Thread-safe.</summary>
    internal PeerAddress Address { get; set; }

    internal PeerCounters Counters { get; } = new();

    internal OutboundLane Urgent { get; }

    internal OutboundLane Bulk { get; }

    internal OutboundLane[] Lanes { get; }

    internal LinkFailure? LastFailure { get; set; }

    /// <summary>
    /// Heartbeats use a failing lane, so that they stop when appends do. A broker whose appends cannot arrive would
    /// otherwise keep its leaderships.
    /// </summary>
    private OutboundLane CurrentHeartbeatLane =>
        _failing ?? (_usesHeartbeatLane && _heartbeat.RaftConnection is not null ? _heartbeat : Urgent);

    internal void Start()
    {
        foreach (var lane in Lanes)
            lane.Start();
    }

    /// <summary>Closes the lanes and waits for them to stop.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var lane in Lanes)
            await lane.DisposeAsync();
    }

    internal void Send(RaftGroupId group, in RaftMessage message, IEntrySource source)
    {
        switch (message.Kind)
        {
            case RaftMessageKind.AppendEntries:
                var appendLane = source.LargestEntryBytes > LargeEntryBytes ? _largeEntries : LaneOf(group);

                // Appends is not null: NewAppendLane sets it.
                appendLane.Appends!.Send(group, message, source);
                break;
            case RaftMessageKind.InstallSnapshot or RaftMessageKind.RepairResponse:
                if (Bulk.RaftConnection is not { } bulk)
                    CountDropped(1);
                else if (!bulk.Sender.TrySendData(group, message))
                    OnDropped();
                break;
            default:
                var lane = message.Kind switch
                {
                    RaftMessageKind.AppendEntriesResponse => LaneOf(group),
                    RaftMessageKind.Heartbeat or RaftMessageKind.HeartbeatResponse => CurrentHeartbeatLane,
                    _ => Urgent,
                };
                if (lane.RaftConnection is not { } connection)
                    CountDropped(1);
                else if (!connection.Sender.TrySend(group, message))
                    OnDropped();
                break;
        }
    }

    internal void SendHeartbeat(NodeHeartbeat heartbeat)
    {
        _usesHeartbeatLane = !_usesHeartbeatLane;
        _failing = Array.Find(Lanes, static lane => lane is { Appends: not null, IsFailing: true });
        if (CurrentHeartbeatLane.RaftConnection?.TrySendHeartbeat(heartbeat) != true)
            CountDropped(1);
    }

    internal void SendQuiesce(QuiesceStep step, in QuiescePoint point)
    {
        if (Urgent.RaftConnection is not { } urgent)
            CountDropped(1);
        else if (!urgent.Sender.TrySendQuiesce(step, point))
            OnDropped();
    }

    /// <summary>Sends an RPC to the peer; see <see cref="IPeerCalls.CallUntilAsync"/>.</summary>
    internal async Task<ReadOnlyMemory<byte>> CallAsync(byte kind, Payload request, CancellationToken deadline)
    {
        while (true)
        {
            var connection = await Bulk.GetAsync().WaitAsync(deadline);
            if (connection.Calls.TryAdd(out var id) is { } response)
                return await SendRequestAsync(connection, id, kind, request, response, deadline);

            // The connection has just closed. Wait for the outcome of the next connection attempt.
            await connection.Ended.WaitAsync(deadline);
            await Task.Yield();
        }
    }

    /// <summary>
    /// Called when a lane connects. If messages were dropped, notifies the groups so that leaders probe and resend.
    /// </summary>
    internal void OnConnected(OutboundConnection connection)
    {
        _context.LanesChanged?.Invoke();
        if (connection.Handshake.IsCallsOnly)
            return;
        if (Interlocked.Exchange(ref _droppedWhileDown, 0) == 1)
            NotifyUnreachable();
    }

    /// <summary>Called when a lane disconnects. Its in-flight messages are lost.</summary>
    internal void OnDisconnected(OutboundLane lane, OutboundConnection connection)
    {
        _context.LanesChanged?.Invoke();
        lane.Appends?.Drain();
        Volatile.Write(ref _isOverBudget, 0);
        if (!connection.Handshake.IsCallsOnly)
            NotifyUnreachable();
    }

    /// <summary>Called when a lane's queue has room again. The next overflow then notifies the groups again.</summary>
    internal void OnCapacityAvailable(OutboundLane lane)
    {
        Volatile.Write(ref _isOverBudget, 0);
        lane.Appends?.Drain();
    }

    /// <summary>
    /// Counts a message dropped because a queue is full. Notifies the groups only once until the queue has room again.
    /// </summary>
    internal void OnDropped()
    {
        CountDropped(1);
        if (Interlocked.Exchange(ref _isOverBudget, 1) == 0)
            NotifyUnreachable();
    }

    /// <summary>
    /// Counts dropped messages. When a connection to the peer next opens, the Raft groups are notified that the peer
    /// was unreachable.
    /// </summary>
    internal void CountDropped(int count)
    {
        Interlocked.Add(ref Counters.Dropped, count);
        Volatile.Write(ref _droppedWhileDown, 1);
    }

    internal PeerStatus Status()
    {
        var urgent = Urgent.Current;
        var bulk = Bulk.Current;
        var roundTrip = Volatile.Read(ref Counters.RoundTripTicks);
        var failure = LastFailure;
        return new PeerStatus(Node, Address)
        {
            IsConnected = Lanes.All(lane => lane == Bulk || lane.RaftConnection is not null),
            IsBulkConnected = bulk is not null,
            IsCallsOnly = bulk is { Handshake.IsCallsOnly: true },
            Version = urgent?.Handshake.Version ?? 0,
            BytesSent = Interlocked.Read(ref Counters.BytesSent),
            BytesReceived = Interlocked.Read(ref Counters.BytesReceived),
            QueueBytes = Lanes.Sum(static lane =>
                (lane.Current?.Sender.QueueBytes ?? 0) + (lane.Appends?.BacklogBytes ?? 0)
            ),
            MessagesDropped = Interlocked.Read(ref Counters.Dropped),
            MessagesSuperseded = Interlocked.Read(ref Counters.Superseded),
            Reconnects = Math.Max(0, Interlocked.Read(ref Counters.Connects) - Lanes.Length),
            Writes = Interlocked.Read(ref Counters.Writes),
            RoundTrip = roundTrip < 0 ? null : TimeSpan.FromTicks(roundTrip),
            LastFailure = failure?.Reason,
            IsCertificateRejected = failure is { IsCertificateRejected: true },
            IsConnectionRefused = failure is { IsConnectionRefused: true },
            IsOtherCluster = failure is { IsOtherCluster: true },
            IsTooOld = failure is { IsTooOld: true },
        };
    }

    void IThreadPoolWorkItem.Execute() =>
        _context.Receiver.PeerUnreachable(Node, isDisconnected: Urgent.Current is null && _heartbeat.Current is null);

    /// <summary>
    /// Notifies the groups on the thread pool, because the caller may be a group's pump, which is not reentrant.
    /// </summary>
    private void NotifyUnreachable() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    private static async Task<ReadOnlyMemory<byte>> SendRequestAsync(
        OutboundConnection connection,
        ulong id,
        byte kind,
        Payload request,
        Task<ReadOnlyMemory<byte>> response,
        CancellationToken cancellationToken
    )
    {
        try
        {
            request.AddReference();
            if (!connection.Sender.TryCall(id, kind, request))
                throw new PeerCallException($"The send queue for node {connection.Handshake.Peer.Node} is full.");
            return await response.WaitAsync(cancellationToken);
        }
        finally
        {
            connection.Calls.Remove(id);
        }
    }

    private OutboundLane NewAppendLane(LaneKind kind, long backlogBytesMax)
    {
        var lane = new OutboundLane(_context, this, kind);
        lane.Appends = new AppendSender(_context, this, lane, backlogBytesMax);
        return lane;
    }

    /// <summary>
    /// Spreads a topic's partitions over the lanes. A broker leads every n-th partition, so their numbers are
    /// scrambled.
    /// </summary>
    private OutboundLane LaneOf(RaftGroupId group) =>
        _replication[(uint)HashCode.Combine(group) % (uint)_replication.Length];
}

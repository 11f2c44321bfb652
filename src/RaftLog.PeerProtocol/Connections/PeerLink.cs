using System.Runtime.InteropServices;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// The outbound link to one peer: two lanes and the catch-up queue. Notifies the Raft groups when messages are lost.
/// </summary>
internal sealed class PeerLink : IThreadPoolWorkItem, IAsyncDisposable
{
    /// <summary>
    /// A larger append takes the bulk lane. An entry cannot be split, so on the urgent lane it would hold up the
    /// heartbeats of all groups, and could cause elections.
    /// </summary>
    private const int UrgentAppendBytesMax = 4 << 20;

    private readonly TransportContext _context;
    private List<LogEntry>? _spareEntries;
    private int _isOverBudget;
    private int _droppedWhileDown;

    internal PeerLink(TransportContext context, NodeId node, PeerAddress address, CatchUpReader reader)
    {
        _context = context;
        Node = node;
        Address = address;
        Urgent = new OutboundLane(context, this, PeerLane.Urgent);
        Bulk = new OutboundLane(context, this, PeerLane.Bulk);
        CatchUp = new CatchUpQueue(this, context, reader);
    }

    internal NodeId Node { get; }

    internal PeerAddress Address { get; }

    internal PeerCounters Counters { get; } = new();

    internal OutboundLane Urgent { get; }

    internal OutboundLane Bulk { get; }

    internal CatchUpQueue CatchUp { get; }

    internal LinkFailure? LastFailure { get; set; }

    internal void Start()
    {
        Urgent.Start();
        Bulk.Start();
    }

    /// <summary>Closes both lanes and waits for them to stop.</summary>
    public async ValueTask DisposeAsync()
    {
        CatchUp.Stop();
        await Urgent.DisposeAsync();
        await Bulk.DisposeAsync();
    }

    internal void Send(RaftGroupId group, in RaftMessage message, IEntrySource source)
    {
        switch (message.Kind)
        {
            case RaftMessageKind.AppendEntries:
                SendAppend(group, message, source);
                break;
            case RaftMessageKind.InstallSnapshot or RaftMessageKind.RepairResponse:
                if (Bulk.RaftConnection is not { } bulk)
                    CountDropped(1);
                else if (!bulk.Sender.TrySendData(group, message))
                    OnDropped();
                break;
            default:
                if (Urgent.RaftConnection is not { } urgent)
                    CountDropped(1);
                else if (!urgent.Sender.TrySend(group, message))
                    OnDropped();
                break;
        }
    }

    internal void SendHeartbeat(NodeHeartbeat heartbeat)
    {
        if (Urgent.RaftConnection is not { } urgent || !urgent.Sender.TrySendHeartbeat(heartbeat))
            CountDropped(1);
    }

    internal void SendQuiesce(QuiesceStep step, in QuiescePoint point)
    {
        if (Urgent.RaftConnection is not { } urgent)
            CountDropped(1);
        else if (!urgent.Sender.TrySendQuiesce(step, point))
            OnDropped();
    }

    /// <summary>Sends an RPC to the peer; see <see cref="IPeerCalls.CallAsync"/>.</summary>
    internal async Task<ReadOnlyMemory<byte>> CallAsync(byte kind, Payload request, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(_context.Options.CallTimeout, _context.Options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            while (true)
            {
                var connection = await Bulk.GetAsync().WaitAsync(either.Token);
                if (connection.Calls.TryAdd(out var id) is { } response)
                    return await SendRequestAsync(connection, id, kind, request, response, either.Token);

                // The connection has just closed. Wait for the outcome of the next connection attempt.
                await connection.Ended.WaitAsync(either.Token);
                await Task.Yield();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PeerCallException(
                $"Node {Node} did not respond within the timeout of {_context.Options.CallTimeout.TotalMilliseconds:F0} ms."
            );
        }
    }

    /// <summary>
    /// Called when a lane connects. If messages were dropped, notifies the groups so that leaders probe and resend.
    /// </summary>
    internal void OnConnected(OutboundLane lane, OutboundConnection connection)
    {
        _context.LanesChanged?.Invoke();
        if (connection.Handshake.IsCallsOnly)
            return;
        if (lane.Lane == PeerLane.Bulk)
            CatchUp.Schedule();
        if (Interlocked.Exchange(ref _droppedWhileDown, 0) == 1)
            NotifyUnreachable();
    }

    /// <summary>Called when a lane disconnects. Its in-flight messages are lost.</summary>
    internal void OnDisconnected(OutboundLane lane, OutboundConnection connection)
    {
        _context.LanesChanged?.Invoke();
        if (lane.Lane == PeerLane.Bulk)
            CatchUp.Clear();
        Volatile.Write(ref _isOverBudget, 0);
        if (!connection.Handshake.IsCallsOnly)
            NotifyUnreachable();
    }

    /// <summary>Called when a lane's queue has room again. The next overflow then notifies the groups again.</summary>
    internal void OnCapacityAvailable(PeerLane lane)
    {
        Volatile.Write(ref _isOverBudget, 0);
        if (lane == PeerLane.Bulk)
            CatchUp.Schedule();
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
            IsConnected = Urgent.RaftConnection is not null,
            IsBulkConnected = bulk is not null,
            IsCallsOnly = bulk is { Handshake.IsCallsOnly: true },
            Version = urgent?.Handshake.Version ?? 0,
            BytesSent = Interlocked.Read(ref Counters.BytesSent),
            BytesReceived = Interlocked.Read(ref Counters.BytesReceived),
            QueueBytes = (urgent?.Sender.QueueBytes ?? 0) + (bulk?.Sender.QueueBytes ?? 0),
            MessagesDropped = Interlocked.Read(ref Counters.Dropped),
            MessagesSuperseded = Interlocked.Read(ref Counters.Superseded),
            Reconnects = Math.Max(0, Interlocked.Read(ref Counters.Connects) - 2),
            Writes = Interlocked.Read(ref Counters.Writes),
            RoundTrip = roundTrip < 0 ? null : TimeSpan.FromTicks(roundTrip),
            LastFailure = failure?.Reason,
            IsCertificateRejected = failure is { IsCertificateRejected: true },
            IsConnectionRefused = failure is { IsConnectionRefused: true },
        };
    }

    void IThreadPoolWorkItem.Execute() => _context.Receiver.PeerUnreachable(Node);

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

    private void SendAppend(RaftGroupId group, in RaftMessage message, IEntrySource source)
    {
        if (Urgent.RaftConnection is not { } connection)
        {
            CountDropped(1);
            return;
        }

        var rest = message;
        if (!CatchUp.ContainsGroup(group) && TrySendFromMemory(connection, group, ref rest, source))
            return;
        if (Bulk.RaftConnection is null)
            CountDropped(1);
        else if (!CatchUp.TryAdd(group, rest, source))
            OnDropped();
    }

    /// <summary>
    /// Sends the entries that are in memory. Returns false if <paramref name="rest"/> must take the bulk lane.
    /// </summary>
    private bool TrySendFromMemory(
        OutboundConnection connection,
        RaftGroupId group,
        ref RaftMessage rest,
        IEntrySource source
    )
    {
        var entries = Interlocked.Exchange(ref _spareEntries, null) ?? [];
        try
        {
            while (rest.LastIndex > rest.PrevIndex)
            {
                entries.Clear();
                if (
                    !source.TryReadFromMemory(
                        rest.PrevIndex + 1,
                        rest.LastIndex,
                        _context.Options.AppendBytesMax,
                        entries
                    )
                    || entries.Count == 0
                )
                    return false;
                if (EntryCodec.EstimateBytes(entries) > UrgentAppendBytesMax)
                {
                    EntryCodec.Release(CollectionsMarshal.AsSpan(entries));
                    return false;
                }

                var (last, lastTerm) = (entries[^1].LastIndex, entries[^1].Term);
                if (!connection.Sender.TryAppend(group, rest with { LastIndex = last }, entries))
                {
                    OnDropped();
                    return true;
                }

                if (last >= rest.LastIndex)
                    return true;
                rest = rest with { PrevIndex = last, PrevTerm = lastTerm };
            }

            entries.Clear();
            if (!connection.Sender.TryAppend(group, rest, entries))
                OnDropped();
            return true;
        }
        finally
        {
            entries.Clear();
            Volatile.Write(ref _spareEntries, entries);
        }
    }
}

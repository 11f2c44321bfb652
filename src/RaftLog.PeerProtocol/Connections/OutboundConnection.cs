using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// A connection opened by this node. Sends messages and requests, and receives pongs and responses. It is never
/// reopened; the <see cref="OutboundLane"/> creates a new connection instead.
/// </summary>
internal sealed class OutboundConnection : IFrameSink, IFrameSenderOwner
{
    private readonly TransportContext _context;
    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly PipeReader _input;
    private readonly IPeerOutput _output;
    private readonly Liveness _liveness;
    private readonly OutboundLane _lane;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerCounters _counters;
    private ulong _lastPing;
    private ulong _timedPing;
    private long _timedPingAt;
    private int _skippedPings;
    private bool _hadHeartbeat;
    private bool _isPingDue;
    private volatile bool _isRetiring;
    private int _isClosed;
    private string? _reason;

    internal OutboundConnection(TransportContext context, OutboundLane lane, DialledSocket dialled)
    {
        _context = context;
        _lane = lane;
        (Handshake, _socket, _stream, _input, _output, _liveness) = dialled;
        _counters = lane.Counters;
        var options = context.Options;
        var dataBytesMax = lane.Kind == LaneKind.Bulk ? options.BulkQueueBytesMax : 2 * FrameSender.FrameBytesTarget;
        Sender = new FrameSender(
            new SenderLimits(options.ControlQueueBytesMax, dataBytesMax, options.FrameBytesMax),
            new FrameBufferPool(context.Blocks),
            _output,
            this,
            _counters
        );
    }

    internal HandshakeResult Handshake { get; }

    internal FrameSender Sender { get; }

    /// <summary>Requests that await a response.</summary>
    internal PendingCalls Calls { get; } = new();

    /// <summary>Completes when the connection closes or starts draining.</summary>
    internal Task Ended => _ended.Task;

    /// <summary>The reason for closing; null if the connection is open or was retired.</summary>
    internal string? Reason => _isRetiring ? null : _reason;

    internal ulong PingsSent => Volatile.Read(ref _lastPing);

    internal bool AwaitsPong => Volatile.Read(ref _timedPing) != 0;

    /// <summary>True if the timed ping has had no pong for half a ping interval.</summary>
    internal bool IsPongOverdue =>
        AwaitsPong && _context.Options.Time.GetElapsedTime(_timedPingAt) > _context.Options.PingInterval / 2;

    /// <summary>Reads frames until the connection closes.</summary>
    internal async Task RunAsync()
    {
        var reason = "closed by the peer";
        try
        {
            var options = _context.Options;
            var decoder = new FrameDecoder(Handshake.Peer.Node, options.SelfId, options.Payloads);
            var frames = new PeerFrameReceiver(decoder, this, options.FrameBytesMax, options.Payloads);
            await new FrameLoop(new PeerInput(_input, _stream), frames, _liveness, _counters).RunAsync();
        }
        catch (PeerProtocolException violation)
        {
            reason = $"the peer sent {violation.Message}";
            Log.ProtocolViolated(_context.Logger, Handshake.Peer.Node, violation.Message);
        }
        catch (Exception broken)
            when (broken is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            reason = broken.Message;
        }
#pragma warning disable CA1031 // The connection's exception boundary.
        catch (Exception unexpected)
#pragma warning restore CA1031
        {
            reason = unexpected.Message;
            Log.ConnectionFailed(_context.Logger, Handshake.Peer.Node, unexpected);
        }

        Close(reason);
        await _input.CompleteAsync();
        await _stream.DisposeAsync();
        _socket.Dispose();
        (_output as IDisposable)?.Dispose();
    }

    /// <summary>Called once per ping interval. Checks the peer's liveness and sends a ping.</summary>
    /// <param name="maySkip">True if another connection shows that the peer responds.</param>
    internal void Tick(bool maySkip)
    {
        var isIdle = !Sender.TakeWasUsed() && !AwaitsPong && !_isPingDue;
        if (maySkip && isIdle && _skippedPings++ < Liveness.SkippedPingsMax)
        {
            _liveness.RecordActivity();
            return;
        }

        _skippedPings = 0;
        if (_liveness.TickAndCheckTimeout(_context.IdleTicksMax))
        {
            Close($"read timeout: no data received for {_context.ReadTimeout.TotalMilliseconds:F0} ms");
            return;
        }

        if (_isRetiring && Calls.TryEnd())
            Close("replaced");

        // The next heartbeat takes the ping along, which saves a system call at each end.
        if (Interlocked.Exchange(ref _hadHeartbeat, false))
        {
            _isPingDue = true;
            return;
        }

        _isPingDue = false;
        Sender.SendPing(TimePing());
    }

    internal bool TrySendHeartbeat(NodeHeartbeat heartbeat)
    {
        var ping = Interlocked.Exchange(ref _isPingDue, false) ? TimePing() : (ulong?)null;
        Volatile.Write(ref _hadHeartbeat, true);
        return Sender.TrySendHeartbeat(heartbeat, ping);
    }

    /// <summary>
    /// Drains the connection: takes it out of use, and closes it once the pending responses have arrived.
    /// </summary>
    internal void Retire()
    {
        _isRetiring = true;
        _ended.TrySetResult();
        if (Calls.TryEnd())
            Close("replaced");
    }

    /// <summary>Closes the connection and fails its pending requests.</summary>
    internal void Close(string reason)
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 1)
            return;
        _reason = reason;
        Sender.Close();
        Calls.FailAll($"The connection to node {Handshake.Peer.Node} was lost before the response arrived: {reason}.");

        // Dispose only the socket. Doing so ends the pending read. The stream must not be disposed until that read has
        // ended.
        _socket.Dispose();
        _ended.TrySetResult();
    }

    void IFrameSenderOwner.OnSendFailed(Exception exception) => Close(exception.Message);

    void IFrameSenderOwner.OnCapacityAvailable() => _lane.OnCapacityAvailable();

    void IFrameSink.OnPong(ulong number)
    {
        // A later ping's pong also ends the wait, because a full queue may have dropped the timed ping.
        if (Volatile.Read(ref _timedPing) is not (> 0 and var timed) || number < timed)
            return;
        // On the other lanes, a ping waits behind data.
        if (_lane.Kind == LaneKind.Urgent)
            Volatile.Write(ref _counters.RoundTripTicks, _context.Options.Time.GetElapsedTime(_timedPingAt).Ticks);
        Volatile.Write(ref _timedPing, 0);
        _context.LanesChanged?.Invoke();
    }

    void IFrameSink.OnCallResponse(ulong id, bool failed, in ReadOnlySequence<byte> response)
    {
        Calls.Complete(id, failed, response);
        if (_isRetiring && Calls.TryEnd())
            Close("replaced");
    }

    void IFrameSink.OnGoAway() => Retire();

    void IFrameSink.OnPing(ulong number) => Sender.SendPong(number);

    void IFrameSink.OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        EntryCodec.Release(entries);
        message.Chunk?.Release();
        throw Unexpected("a Raft message");
    }

    void IFrameSink.OnNodeHeartbeat(NodeHeartbeat heartbeat) => throw Unexpected("a heartbeat");

    void IFrameSink.OnQuiesce(QuiesceStep step, in QuiescePoint point) => throw Unexpected("a quiescence message");

    void IFrameSink.OnCallRequest(ulong id, byte kind, in ReadOnlySequence<byte> request) =>
        throw Unexpected("a request");

    private static PeerProtocolException Unexpected(string what) =>
        new($"{what}, which is not allowed on an outbound connection");

    /// <summary>
    /// Returns the next ping number, and times that ping's round trip unless another ping is being timed.
    /// </summary>
    private ulong TimePing()
    {
        var number = Interlocked.Increment(ref _lastPing);
        if (!AwaitsPong)
        {
            _timedPingAt = _context.Options.Time.GetTimestamp();
            Volatile.Write(ref _timedPing, number);
        }

        return number;
    }
}

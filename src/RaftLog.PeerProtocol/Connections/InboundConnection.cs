using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Connections;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// A connection opened by a peer. Receives the peer's messages and requests, and sends pongs and responses.
/// </summary>
internal sealed class InboundConnection : IFrameSink, IFrameSenderOwner, IDisposable
{
    private readonly TransportContext _context;
    private readonly ConnectionContext _transport;
    private readonly PeerInput _input;
    private readonly Liveness _liveness;
    private readonly FrameSender _sender;
    private readonly PeerCounters _counters;
    private readonly CancellationTokenSource _closed = new();
    private int _callsInProgress;
    private int _isClosed;
    private bool _wasPinged = true;
    private string? _reason;

    internal InboundConnection(
        TransportContext context,
        HandshakeResult handshake,
        ConnectionContext transport,
        PeerInput input,
        IPeerOutput output,
        Liveness liveness,
        PeerCounters counters
    )
    {
        _context = context;
        Handshake = handshake;
        _transport = transport;
        _input = input;
        _liveness = liveness;
        _counters = counters;
        var options = context.Options;
        _sender = new FrameSender(
            new SenderLimits(options.ControlQueueBytesMax, options.BulkQueueBytesMax, options.FrameBytesMax),
            new FrameBufferPool(context.Blocks),
            output,
            this,
            counters
        );
    }

    internal HandshakeResult Handshake { get; }

    private PeerIdentity Peer => Handshake.Peer;

    /// <summary>Reads frames until the connection closes.</summary>
    internal async Task RunAsync()
    {
        var reason = "closed by the peer";
        try
        {
            var options = _context.Options;
            var decoder = new FrameDecoder(Peer.Node, options.SelfId, options.Payloads);
            var frames = new PeerFrameReceiver(decoder, this, options.FrameBytesMax, options.Payloads);
            await new FrameLoop(_input, frames, _liveness, _counters).RunAsync();
        }
        catch (PeerProtocolException violation)
        {
            reason = $"the peer sent {violation.Message}";
            Log.ProtocolViolated(_context.Logger, Peer.Node, violation.Message);
        }
        catch (Exception broken)
            when (broken
                    is IOException
                        or ConnectionAbortedException
                        or ConnectionResetException
                        or ObjectDisposedException
                        or OperationCanceledException
                        or InvalidOperationException
            )
        {
            reason = _reason ?? broken.Message;
        }
#pragma warning disable CA1031 // The connection's exception boundary.
        catch (Exception unexpected)
#pragma warning restore CA1031
        {
            reason = unexpected.Message;
            Log.ConnectionFailed(_context.Logger, Peer.Node, unexpected);
        }

        Close(reason);
        await _closed.CancelAsync();
        Log.InboundEnded(_context.Logger, Peer.Node, $"{_transport.RemoteEndPoint}", reason);
    }

    /// <summary>Call only after <see cref="RunAsync"/> has completed.</summary>
    public void Dispose() => _closed.Dispose();

    /// <summary>
    /// Called once per ping interval. Closes the connection after a long silence, because a live peer would have sent
    /// pings.
    /// </summary>
    internal void Tick()
    {
        // On a slow link, the peer's pings wait behind a large frame for longer than its read timeout.
        if (!Interlocked.Exchange(ref _wasPinged, false) && _liveness.WasActive)
            _sender.SendPong(FrameSender.KeepAliveNumber);
        var timeout = _context.ReadTimeout + (Liveness.SkippedPingsMax * _context.Options.PingInterval);
        if (_liveness.TickAndCheckTimeout(_context.IdleTicksMax + Liveness.SkippedPingsMax))
            Close($"read timeout: no data received for {timeout.TotalMilliseconds:F0} ms");
    }

    /// <summary>
    /// Asks the peer to reconnect, and to close this connection once its pending requests have completed.
    /// </summary>
    internal void Retire() => _sender.SendGoAway();

    internal void Close(string reason)
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 1)
            return;
        _reason = reason;
        _sender.Close();
        _transport.Abort(new ConnectionAbortedException(reason));
    }

    void IFrameSenderOwner.OnSendFailed(Exception exception) => Close(exception.Message);

    void IFrameSenderOwner.OnCapacityAvailable()
    {
        // Responses never wait for queue space: the limit on in-progress requests bounds them.
    }

    void IFrameSink.OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        if (Handshake.IsCallsOnly)
        {
            EntryCodec.Release(entries);
            message.Chunk?.Release();
            throw CallsOnly();
        }

        _context.Receiver.Deliver(group, message, entries);
    }

    void IFrameSink.OnNodeHeartbeat(NodeHeartbeat heartbeat)
    {
        if (Handshake.IsCallsOnly)
            throw CallsOnly();
        if (_context.Options.AcceptsHeartbeat(Peer))
            _context.Receiver.HeartbeatReceived(Peer.Node, Peer.Incarnation, heartbeat);
    }

    void IFrameSink.OnQuiesce(QuiesceStep step, in QuiescePoint point)
    {
        if (Handshake.IsCallsOnly)
            throw CallsOnly();
        _context.Receiver.QuiesceReceived(Peer.Node, Peer.Incarnation, step, point);
    }

    void IFrameSink.OnPing(ulong number)
    {
        Volatile.Write(ref _wasPinged, true);
        _sender.SendPong(number);
    }

    void IFrameSink.OnPong(ulong number)
    {
        // Only the dialler sends pings. An unsolicited pong is harmless.
    }

    void IFrameSink.OnCallRequest(ulong id, byte kind, in ReadOnlySequence<byte> request)
    {
        if (Interlocked.Increment(ref _callsInProgress) > _context.Options.CallsInProgressMax)
        {
            Interlocked.Decrement(ref _callsInProgress);
            Respond(
                id,
                failed: true,
                Encoding.UTF8.GetBytes($"Node {_context.Options.SelfId} has too many requests in progress.")
            );
            return;
        }

        var copy = _context.Options.Payloads.Rent((int)request.Length);
        request.CopyTo(copy.Span);
        _ = HandleAsync(id, kind, copy);
    }

    void IFrameSink.OnCallResponse(ulong id, bool failed, in ReadOnlySequence<byte> response) =>
        throw new PeerProtocolException("an unexpected response on an inbound connection");

    void IFrameSink.OnGoAway() =>
        throw new PeerProtocolException("an unexpected GoAway frame on an inbound connection");

    private static PeerProtocolException CallsOnly() =>
        new("a Raft message before both brokers had joined the cluster");

    private async Task HandleAsync(ulong id, byte kind, Payload request)
    {
        try
        {
            var response = await _context.CallHandler.HandleAsync(Peer, kind, request.Memory, _closed.Token);
            if (response.Length > IPeerCalls.BytesMax)
            {
                Respond(
                    id,
                    failed: true,
                    Encoding.UTF8.GetBytes(
                        $"The response of {response.Length} bytes exceeds the limit of {IPeerCalls.BytesMax}."
                    )
                );
                return;
            }

            Respond(id, failed: false, response.Span);
        }
        catch (OperationCanceledException) when (_closed.IsCancellationRequested)
        {
            // The connection is closed, so no response is needed.
        }
#pragma warning disable CA1031 // The request's exception boundary: handler errors are returned to the remote caller.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            if (failure is not PeerCallException)
                Log.CallFailed(_context.Logger, Peer.Node, kind, failure);
            Respond(id, failed: true, Encoding.UTF8.GetBytes(failure.Message));
        }
        finally
        {
            request.Release();
            Interlocked.Decrement(ref _callsInProgress);
        }
    }

    private void Respond(ulong id, bool failed, ReadOnlySpan<byte> response) =>
        _sender.TryRespond(id, failed, _context.Options.Payloads.Copy(response));
}

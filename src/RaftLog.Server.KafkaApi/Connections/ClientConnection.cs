using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using RaftLog.Net;
using RaftLog.Net.Polling;
using RaftLog.Primitives;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>
/// A client connection. Splits the byte stream into requests and dispatches them in order on the receiving thread.
/// Responses go through the <see cref="ResponseQueue"/>.
/// </summary>
/// <remarks>
/// A frame's length is checked before its body is awaited. Request bytes count against the broker's memory budget.
/// Reading pauses while the response queue exceeds its limit on in-flight requests or unsent bytes.
/// <see cref="CheckTimeouts"/> enforces the time limits.
/// </remarks>
internal sealed class ClientConnection
{
    private const long None = 0;

    /// <summary>
    /// The request memory that a connection gets without waiting, so that other clients' slow, large requests do not
    /// delay its heartbeats.
    /// </summary>
    private const int GuaranteedBytes = 4 << 10;

    private static readonly TimeSpan ReportedMemoryWait = TimeSpan.FromSeconds(5);

    private readonly ConnectionContext _transport;
    private readonly ConnectionServices _services;
    private readonly PipeReader _input;
    private readonly FrameCollector _frames;
    private readonly PipeWriter _output;
    private readonly ResponseQueue _responses;
    private readonly IValidatedPeerCertificate? _certificate;
    private long _lastActivityTimestamp;
    private long _frameStartedTimestamp;
    private long _requestsRead;
    private long _dispatchedBytes;
    private (long FlushStarted, long SentBytes, long SeenAt) _sendProgress;
    private int _frameBytes;
    private int _frameChargedBytes;
    private int _closeReason = -1;
    private volatile bool _awaitsMemory;

    internal ClientConnection(ConnectionContext transport, ClientIdentity client, ConnectionServices services)
    {
        _transport = transport;
        _services = services;
        _input = transport.Transport.Input;
        _frames = new FrameCollector(services.Payloads, services.Options.RequestBytesMax);
        _output = services.Writers.WriterOf(transport);
        _responses = new ResponseQueue(_output, services, this);
        _certificate = transport.Features.Get<IValidatedPeerCertificate>();
        Client = client;
        _lastActivityTimestamp = services.Time.GetTimestamp();
    }

    internal ClientIdentity Client { get; }

    /// <summary>Serves the connection until it closes, and returns the close reason.</summary>
    internal async Task<ConnectionCloseReason> RunAsync()
    {
        // A disconnected client must not hold its connection slot until its throttle time expires.
        using var closed = _transport.ConnectionClosed.UnsafeRegister(
            static state => ((ClientConnection)state!)._responses.DisableMuting(),
            this
        );
        try
        {
            await ReadAsync();

            // Finish the requests already read: the client may only have half-closed the connection.
            SetCloseReason(ConnectionCloseReason.ByClient);
            _responses.CompleteEarly();
            await _responses.WaitUntilEmptyAsync();
        }
        catch (Exception e) when (e is IOException or ConnectionAbortedException or OperationCanceledException)
        {
            SetCloseReason(ConnectionCloseReason.ByClient);
        }
#pragma warning disable CA1031 // Exception boundary: any failure closes only this connection.
        catch (Exception e)
#pragma warning restore CA1031
        {
            SetCloseReason(ConnectionCloseReason.OwnFault);
            ConnectionLog.ConnectionFailed(_services.Logger, Client, e);
        }

        Client.IsClosedByBroker = Reason is ConnectionCloseReason.Drained or ConnectionCloseReason.StaleMetadata;
        Client.Disconnected?.Invoke();
        await CloseAsync();
        return Reason ?? ConnectionCloseReason.ByClient;
    }

    /// <summary>Stops reading. Responses that are ready are still sent.</summary>
    internal void End(ConnectionCloseReason reason)
    {
        SetCloseReason(reason);
        _input.CancelPendingRead();
        _responses.DisableMuting();
    }

    /// <summary>Releases a dispatched request's share of the request memory budget. Thread-safe.</summary>
    internal void ReleaseRequestMemory(long bytes)
    {
        Interlocked.Add(ref _dispatchedBytes, -bytes);
        _services.RequestMemory.Return(this, bytes);
    }

    /// <summary>Unmutes the connection, even if the client is over a quota.</summary>
    internal void Unmute() => _responses.Unmute();

    internal void Abort(ConnectionCloseReason reason)
    {
        SetCloseReason(reason);
        _responses.Close();
        _transport.Abort();
    }

    /// <summary>Lets in-flight requests finish, then closes.</summary>
    internal void Drain()
    {
        End(ConnectionCloseReason.Drained);
        _responses.CompleteEarly();
    }

    /// <summary>Aborts the connection if the client certificate has been revoked. Thread-safe.</summary>
    internal void CheckCertificate()
    {
        if (_certificate?.Problem() is not { } problem)
            return;
        ConnectionLog.CertificateWithdrawn(_services.Logger, Client, Client.Listener, problem);
        Abort(ConnectionCloseReason.LoginFailed);
    }

    /// <summary>Closes the connection if the client has exceeded a timeout. Thread-safe.</summary>
    internal void CheckTimeouts()
    {
        var options = _services.Options;
        var frameStarted = Interlocked.Read(ref _frameStartedTimestamp);
        if (Client.Sasl is { } authenticator && authenticator.UnauthenticatedTime > options.AuthenticationTimeout)
            TimeOut("authentication timeout");
        else if (_responses.UnreadSince is { } since)
        {
            if (HasPassed(since, options.UnreadResponseTimeout))
                TimeOut("timeout waiting for the client to read a response");
        }
        else if (frameStarted != None)
        {
            var allowed =
                options.FrameTimeout
                + TimeSpan.FromSeconds((double)Volatile.Read(ref _frameBytes) / options.FrameBytesPerSecondMin);
            // The partial frame holds request memory, for which other clients may be waiting.
            var isSilent = HasPassed(Interlocked.Read(ref _lastActivityTimestamp), options.FrameTimeout);
            if (!_responses.IsFull && !_awaitsMemory && (isSilent || HasPassed(frameStarted, allowed)))
                TimeOut("timeout waiting for the rest of a request");
            else if (_awaitsMemory && HasPassed(frameStarted, ReportedMemoryWait))
                ConnectionLog.RequestMemoryExhausted(_services.Logger, options.RequestMemoryBytesMax);
        }
        else if (
            _responses.InFlight == 0
            && HasPassed(
                Math.Max(Interlocked.Read(ref _lastActivityTimestamp), _responses.LastBusyTimestamp),
                options.IdleTimeout
            )
        )
        {
            // Nothing is in flight, so close gracefully. Clients report a TCP reset as an error (KP-6).
            ConnectionLog.ConnectionTimedOut(_services.Logger, Client, "idle timeout");
            End(ConnectionCloseReason.Idle);
        }
    }

    /// <summary>
    /// Closes the connection if its client has stopped reading. Only the connection registry's timer may call this.
    /// </summary>
    /// <param name="isMemoryNeeded">False to only track the client's progress.</param>
    internal void CloseIfStalled(bool isMemoryNeeded)
    {
        if (_responses.UnreadSince is not { } since)
            return;
        var sent = (_output as GatheringWriter)?.SentBytes ?? 0;
        if ((_sendProgress.FlushStarted, _sendProgress.SentBytes) != (since, sent))
            _sendProgress = (since, sent, _services.Time.GetTimestamp());
        var allowed = TimeSpan.FromSeconds(
            (double)_services.Options.SendBytesMax / _services.Options.FrameBytesPerSecondMin
        );
        if (!isMemoryNeeded || !HasPassed(_sendProgress.SeenAt, allowed))
            return;
        ConnectionLog.StalledReaderClosed(_services.Logger, Client);
        Abort(ConnectionCloseReason.StalledReader);
    }

    private ConnectionCloseReason? Reason =>
        Volatile.Read(ref _closeReason) is var end and >= 0 ? (ConnectionCloseReason)end : null;

    private bool IsUnauthenticated => Client.Sasl is { IsAuthenticated: false };

    private int RequestBytesMax =>
        IsUnauthenticated ? _services.Options.UnauthenticatedRequestBytesMax : _services.Options.RequestBytesMax;

    private async Task ReadAsync()
    {
        var turn = ThreadTimeSlice.For(_input, _services.Time);
        while (Reason is null)
        {
            var result = await _input.ReadAsync();
            var buffer = result.Buffer;
            var arrived = buffer.Length;
            var taken = Reason is null ? DispatchFrames(ref buffer) : FrameDispatchResult.Rejected;

            // If the queue is full, leave the remaining bytes unexamined so that the next read returns them without
            // waiting for more data.
            _input.AdvanceTo(buffer.Start, taken == FrameDispatchResult.UntilFull ? buffer.Start : buffer.End);
            if (taken == FrameDispatchResult.Rejected || (taken == FrameDispatchResult.All && result.IsCompleted))
                break;
            if (taken == FrameDispatchResult.UntilFull)
                await WaitForCapacityAsync();
            else
                await PrepareAsync();
            if (turn is not null)
                await turn.YieldIfDueAsync(arrived - buffer.Length);
            if (taken == FrameDispatchResult.All && !_frames.Missing.IsEmpty && _input is PolledReader socket)
                await ReceiveInPlaceAsync(socket);
        }
    }

    /// <summary>Receives the remainder of a large frame directly into its buffer, which saves a copy.</summary>
    private async ValueTask ReceiveInPlaceAsync(PolledReader socket)
    {
        while (!_frames.Missing.IsEmpty && await socket.ReceiveAsync(_frames.Missing) is > 0 and var bytes)
        {
            _frames.Advance(bytes);
            RecordActivity();
        }
    }

    /// <summary>Dispatches the complete frames in the buffer until the response queue is full.</summary>
    private FrameDispatchResult DispatchFrames(ref ReadOnlySequence<byte> buffer)
    {
        using var batch = SendBatch.Begin();
        var isHeld = _responses.TryHold();
        try
        {
            // With an empty buffer, wait on the socket even if the queue is full: it may have room by the time the next
            // request arrives.
            while (buffer.IsEmpty || !_responses.IsFull)
            {
                _frames.ContentBytesMax = RequestBytesMax;
                var status = _frames.TryRead(ref buffer, out var frame, out var contentBytes);

                // Unlike a request, a raw SASL token can be empty.
                if (
                    status == FrameStatus.InvalidLength
                    && contentBytes == 0
                    && Client.Sasl is { ExpectsRawToken: true }
                )
                {
                    buffer = buffer.Slice(FrameReader.PrefixBytes);
                    status = FrameStatus.Done;
                }

                if (status != FrameStatus.Done && DetectForeignProtocol(buffer) is { } foreign)
                {
                    Reject(ProtocolViolation.Foreign(foreign, Client));
                    return FrameDispatchResult.Rejected;
                }

                if (status == FrameStatus.InvalidLength)
                {
                    Reject(ProtocolViolation.Length(contentBytes, RequestBytesMax, IsUnauthenticated));
                    return FrameDispatchResult.Rejected;
                }

                if (status == FrameStatus.NeedMoreData)
                {
                    if (contentBytes >= 0 || !buffer.IsEmpty)
                        RecordPartialFrame(contentBytes);
                    return FrameDispatchResult.All;
                }

                if (!DispatchFrame(frame))
                    return FrameDispatchResult.Rejected;
            }

            return FrameDispatchResult.UntilFull;
        }
        finally
        {
            if (isHeld)
                _responses.Release();
        }
    }

    private async Task WaitForCapacityAsync()
    {
        await _responses.WaitForCapacityAsync();
        RestartFrameClock();
    }

    private bool DispatchFrame(ContiguousFrame received)
    {
        using var frame = received;
        if (IsUnauthenticated && Interlocked.Read(ref _requestsRead) >= _services.Options.UnauthenticatedRequestsMax)
        {
            Reject(ProtocolViolation.TooManyBeforeAuthentication(_services.Options.UnauthenticatedRequestsMax));
            return false;
        }

        var charged = IsUnauthenticated ? 0 : Math.Max(_frameChargedBytes, frame.Memory.Length);
        // A complete frame is already in memory, so count it against the request memory budget even if that exceeds the
        // budget. The next read then waits.
        if (charged > _frameChargedBytes)
            _services.RequestMemory.Take(charged - _frameChargedBytes);
        _frameChargedBytes = 0;
        Interlocked.Add(ref _dispatchedBytes, charged);
        Interlocked.Exchange(ref _frameStartedTimestamp, None);
        RecordActivity();
        Interlocked.Increment(ref _requestsRead);
        var problem = RequestDispatcher.Dispatch(_services, this, _responses, frame, charged);
        if (problem is null)
            return true;
        Reject(problem);
        return false;
    }

    private void RecordPartialFrame(int contentBytes)
    {
        Volatile.Write(ref _frameBytes, Math.Max(contentBytes, 0));
        Interlocked.CompareExchange(ref _frameStartedTimestamp, RecordActivity(), None);
    }

    /// <summary>Records the current time as that of the client's last activity, and returns it.</summary>
    private long RecordActivity()
    {
        var now = _services.Time.GetTimestamp();
        Interlocked.Exchange(ref _lastActivityTimestamp, now);
        return now;
    }

    /// <summary>
    /// Reserves memory for a partial frame before reading more of it. No new frame starts while the budget is exceeded.
    /// </summary>
    private Task PrepareAsync()
    {
        // Unauthenticated clients must not consume the shared budget. Their connections and requests have separate
        // limits.
        if (IsUnauthenticated)
            return Task.CompletedTask;
        var wanted = _frames.WantedBytes;
        var more = Math.Max(wanted - _frameChargedBytes, 0);
        var mayContinue = _frameChargedBytes > 0 || !_services.RequestMemory.IsExceeded;
        if (Interlocked.Read(ref _dispatchedBytes) + wanted <= GuaranteedBytes)
        {
            if (more > 0)
                _services.RequestMemory.Take(more);
        }
        else if (!mayContinue || (more > 0 && !_services.RequestMemory.TryTake(this, more)))
        {
            return PrepareLaterAsync(more);
        }

        Prepare(more);
        return Task.CompletedTask;
    }

    private async Task PrepareLaterAsync(int more)
    {
        _awaitsMemory = true;

        // A producer with acks=0 closes its connection while its last requests are still unread.
        using var abandoned = new TimeoutSource(Timeout.InfiniteTimeSpan, _services.Time);
        using var closed = _transport.ConnectionClosed.Register(() =>
            abandoned.Restart(Reason is null ? _services.Options.FrameTimeout : TimeSpan.Zero)
        );

        // New frames wait in one queue, so that clients with a backlog cannot keep the budget exceeded and starve the
        // others.
        if (_frameChargedBytes == 0)
            await _services.RequestMemory.TakeAsync(this, 0, abandoned.Token);
        if (more > 0)
            await _services.RequestMemory.TakeAsync(this, more, abandoned.Token);
        Prepare(more);
        RestartFrameClock();
        _awaitsMemory = false;
    }

    private void Prepare(int chargedBytes)
    {
        _frameChargedBytes += chargedBytes;
        _frames.Prepare();
    }

    /// <summary>Restarts the frame timeout after a delay that the broker caused.</summary>
    private void RestartFrameClock()
    {
        if (Interlocked.Read(ref _frameStartedTimestamp) != None)
            Interlocked.Exchange(ref _frameStartedTimestamp, RecordActivity());
    }

    /// <summary>
    /// Identifies a non-Kafka protocol from the connection's first bytes, which would otherwise parse as an absurd
    /// frame length.
    /// </summary>
    private string? DetectForeignProtocol(in ReadOnlySequence<byte> buffer)
    {
        if (Interlocked.Read(ref _requestsRead) > 0 || buffer.Length < FrameReader.PrefixBytes)
            return null;
        Span<byte> start = stackalloc byte[FrameReader.PrefixBytes];
        buffer.Slice(0, FrameReader.PrefixBytes).CopyTo(start);
        return ForeignProtocol.Recognise(start);
    }

    private void Reject(ProtocolViolation problem)
    {
        SetCloseReason(ConnectionCloseReason.Protocol);
        ConnectionLog.ProtocolViolated(_services.Logger, Client, Client.Listener, problem);
    }

    private void TimeOut(string what)
    {
        ConnectionLog.ConnectionTimedOut(_services.Logger, Client, what);
        Abort(ConnectionCloseReason.Idle);
    }

    private bool HasPassed(long since, TimeSpan allowed) => _services.Time.GetElapsedTime(since) > allowed;

    private void SetCloseReason(ConnectionCloseReason reason) =>
        Interlocked.CompareExchange(ref _closeReason, (int)reason, -1);

    private async Task CloseAsync()
    {
        _responses.Close();
        await _responses.WaitUntilIdleAsync();
        if (_frameChargedBytes > 0)
            _services.RequestMemory.Return(this, _frameChargedBytes);
        _frames.Abandon();
        await _input.CompleteAsync();
        await _output.CompleteAsync();
    }

    private enum FrameDispatchResult : byte
    {
        /// <summary>All complete frames were dispatched.</summary>
        All,

        /// <summary>The response queue filled up; more frames may be buffered.</summary>
        UntilFull,

        /// <summary>The connection is closing.</summary>
        Rejected,
    }
}

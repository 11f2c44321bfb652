using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>
/// Orders one connection's responses. Any thread may complete them in any order. One thread at a time writes them in
/// request order (KP-1), with a single flush for all that are ready.
/// </summary>
/// <remarks>
/// The thread that completes the head request takes the writer role, unless another thread holds it. The read loop
/// holds the role while it dispatches the frames of one read, so a pipelined burst needs only one send. With a
/// <see cref="GatheringWriter"/>, record batches are sent without copying, and their responses are released after the
/// flush. Invariants: requests leave in arrival order. At most one thread or pending flush holds the writer role. Every
/// request is released exactly once, and never while the output still references its buffers.
/// </remarks>
internal sealed class ResponseQueue : IResponseQueue, IBatchedSend
{
    private readonly Lock _lock = new();
    private readonly PipeWriter _output;
    private readonly ConnectionServices _services;
    private readonly ClientConnection _connection;
    private readonly Action _flushed;
    private RequestContext? _head;
    private RequestContext? _tail;
    private RequestContext? _unsent;
    private RequestContext? _written;
    private TaskCompletionSource? _waiting;
    private Func<bool>? _waitingFor;
    private ValueTaskAwaiter<FlushResult> _flushAwaiter;
    private int _inFlight;
    private int _exclusive;
    private int _pauses;
    private long _retainedBytes;
    private long _lastCompletedTimestamp;
    private long _flushStartedTimestamp;
    private long _flushBufferedBytes;
    private Mute? _mute;
    private bool _isWriting;
    private bool _isFlushPending;
    private bool _isFlushLarge;
    private ConnectionCloseReason? _endAfterFlush;
    private bool _isClosed;

    internal ResponseQueue(PipeWriter output, ConnectionServices services, ClientConnection connection)
    {
        _output = output;
        _services = services;
        _connection = connection;
        _flushed = Flushed;
    }

    /// <summary>The number of queued requests whose responses are not yet written.</summary>
    internal int InFlight
    {
        get
        {
            lock (_lock)
                return _inFlight;
        }
    }

    /// <summary>True when the connection must stop reading requests.</summary>
    internal bool IsFull
    {
        get
        {
            lock (_lock)
                return IsFullLocked();
        }
    }

    /// <summary>
    /// The monotonic timestamp since which the client has left a response unread; null if no flush is pending.
    /// </summary>
    internal long? UnreadSince
    {
        get
        {
            lock (_lock)
                return _isFlushPending ? _flushStartedTimestamp : null;
        }
    }

    public void Retain(long bytes) => Interlocked.Add(ref _retainedBytes, bytes);

    public void Hold(long bytes) => _services.CountUnsent(bytes);

    public void PauseReading(bool isPaused)
    {
        lock (_lock)
        {
            _pauses += isPaused ? 1 : -1;
            WakeReaderLocked();
        }
    }

    public TimeSpan Mute(TimeSpan duration)
    {
        return GetOrCreateMute().Extend(duration);
    }

    internal void Unmute() => _mute?.End();

    /// <summary>Ends the current mute and prevents further mutes.</summary>
    internal void DisableMuting() => GetOrCreateMute().Disable();

    public MemoryPressure MemoryPressure => _services.MemoryPressure;

    public int ResponseBytesAvailable => _services.ResponseBytesAvailable;

    /// <summary>
    /// The monotonic timestamp until which the client was waiting for the broker, and so not idle. It is the completion
    /// of the last written response or the end of the mute, whichever is later. 0 before the first response.
    /// </summary>
    internal long LastBusyTimestamp =>
        Math.Max(Interlocked.Read(ref _lastCompletedTimestamp), _mute?.EndTimestamp ?? 0);

    internal void Enqueue(RequestContext request)
    {
        lock (_lock)
        {
            if (_tail is null)
                _head = request;
            else
                _tail.Next = request;
            _tail = request;
            _inFlight++;
            if (request.IsExclusive)
                _exclusive++;
        }
    }

    /// <summary>
    /// Builds all deferred responses before an exclusive request starts, so that they do not reflect its changes.
    /// </summary>
    internal void BuildDeferredResponses()
    {
        RequestContext? first;
        lock (_lock)
            first = _head;
        for (var request = first; request is not null; request = request.Next)
        {
            if (request.IsCompleted)
                _ = request.Response;
        }
    }

    public void Completed(RequestContext request)
    {
        if (_services.Faults?.CutOff(request.Api, request.ClientId) is { } reset)
            _ = DropAsync(request, reset);
        else
            MarkReady(request);
    }

    /// <summary>Withholds the response to a client that a test has cut off, and then resets the connection.</summary>
    private async Task DropAsync(RequestContext request, Task reset)
    {
        await reset;
        _connection.Abort(ConnectionCloseReason.ByClient);
        MarkReady(request);
    }

    private void MarkReady(RequestContext request)
    {
        if (request.ChargedBytes > 0)
            _connection.ReleaseRequestMemory(request.ChargedBytes);
        lock (_lock)
        {
            request.IsReady = true;
            if (request.IsExclusive)
                _exclusive--;
            if (_isWriting || !ReferenceEquals(_head, request))
            {
                WakeReaderLocked();
                return;
            }

            _isWriting = true;
        }

        if (!SendBatch.TryDefer(this))
            Write();
    }

    void IBatchedSend.Send() => Write();

    /// <summary>Takes the writer role for the read loop. Returns false if the role is already held.</summary>
    internal bool TryHold()
    {
        lock (_lock)
        {
            if (_isWriting)
                return false;
            _isWriting = true;
            return true;
        }
    }

    /// <summary>Writes the ready responses and releases the writer role taken by <see cref="TryHold"/>.</summary>
    internal void Release() => Write();

    /// <summary>Completes when there is room again, or the queue is closed.</summary>
    internal Task WaitForCapacityAsync() => WaitAsync(() => !IsFullLocked());

    /// <summary>Completes when every response has been written, or the queue is closed.</summary>
    internal Task WaitUntilEmptyAsync() => WaitAsync(() => _head is null && !_isWriting);

    /// <summary>Completes when all threads have stopped using the pipe. Call after <see cref="Close"/>.</summary>
    internal Task WaitUntilIdleAsync() => WaitAsync(() => !_isWriting, evenIfClosed: true);

    /// <summary>Stops writing and abandons the in-flight requests.</summary>
    internal void Close()
    {
        RequestContext? first;
        lock (_lock)
        {
            if (_isClosed)
                return;
            _isClosed = true;
            first = _head;
            WakeReaderLocked();
        }

        DisableMuting();
        for (var request = first; request is not null; request = request.Next)
        {
            if (!request.IsCompleted)
                request.Abandon();
        }

        if (TryHold())
            Write();
    }

    /// <summary>Makes every waiting request respond now with the data it has.</summary>
    internal void CompleteEarly()
    {
        RequestContext? first;
        lock (_lock)
            first = _head;
        for (var request = first; request is not null; request = request.Next)
        {
            if (!request.IsCompleted)
                request.CompleteEarly();
        }
    }

    private Mute GetOrCreateMute()
    {
        if (_mute is null)
            Interlocked.CompareExchange(ref _mute, new Mute(this, _services.Time), null);
        return _mute;
    }

    private bool IsFullLocked() =>
        _inFlight >= _services.Options.InFlightRequestsMax
        || _exclusive > 0
        || _pauses > 0
        || (_isFlushPending && _isFlushLarge)
        || Interlocked.Read(ref _retainedBytes) > _services.Options.UnsentBytesMax;

    /// <summary>Writes the ready responses. The caller must hold the writer role.</summary>
    private void Write()
    {
        try
        {
            var isDirty = false;
            while (true)
            {
                var request = TakeReady(isDirty);
                if (request is not null)
                {
                    isDirty |= WriteOne(request);
                    if (
                        !isDirty
                        || (_output.CanGetUnflushedBytes && _output.UnflushedBytes < _services.Options.UnsentBytesMax)
                    )
                        continue;
                }
                else if (!isDirty)
                {
                    return;
                }

                if (!TryFlush())
                    return;
                isDirty = false;
            }
        }
#pragma warning disable CA1031 // Exception boundary: any write failure closes only this connection.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (!_isClosed)
                ConnectionLog.AnswerFailed(_services.Logger, _connection.Client, e);
            _connection.Abort(ConnectionCloseReason.OwnFault);
            Discard();
        }
    }

    /// <summary>
    /// Dequeues the head request if its response is ready. Otherwise returns null, and releases the writer role if
    /// nothing needs flushing.
    /// </summary>
    private RequestContext? TakeReady(bool isDirty)
    {
        lock (_lock)
        {
            if (_head is { IsReady: true } request)
            {
                _head = request.Next;
                if (_head is null)
                    _tail = null;
                _inFlight--;
                Interlocked.Exchange(ref _lastCompletedTimestamp, request.CompletedTimestamp);
                return request;
            }

            if (isDirty)
                return null;
            _isWriting = false;
            WakeReaderLocked();
            return null;
        }
    }

    /// <summary>
    /// Encodes one response. Releases its borrowed buffers immediately, unless the output references them until the
    /// send completes.
    /// </summary>
    /// <returns>True when bytes were written.</returns>
    private bool WriteOne(RequestContext request)
    {
        var hasWritten = false;
        try
        {
            if (_isClosed || _endAfterFlush is not null)
                return false;
            if (request.ClosesConnection)
            {
                _endAfterFlush = request.CloseReason ?? ConnectionCloseReason.RequestFailed;
                return true;
            }

            // Responses that describe the cluster are built only now. Building them is most of the request's cost, so
            // charge the time to the client's request quota.
            var started = _services.Quotas.AreSet ? _services.Time.GetTimestamp() : (long?)null;
            if (request.Response is { } response)
            {
                if (started is { } since)
                    _services.Quotas.RecordRequestTime(request, _services.Time.GetElapsedTime(since));
                _mute?.SetThrottleTime(response);
                if (request.IsRawToken)
                    FrameEncoder.WriteToken(_output, ((SaslAuthenticateResponse)response).AuthBytes.Span);
                else
                    FrameEncoder.WriteResponse(_output, request.Api, request.Version, request.CorrelationId, response);
                hasWritten = true;
                if (_services.Quotas.AreSet)
                    _written = request;
            }

            _endAfterFlush = request.CloseReason;
            _services.Metrics.RequestCompleted(request.Api, request.FirstError, request.TimesUntilNow());
        }
        finally
        {
            if (hasWritten && request.Borrowed is not null && _output is GatheringWriter)
            {
                request.NextUnsent = _unsent;
                _unsent = request;
            }
            else
            {
                request.Release();
            }
        }

        return hasWritten;
    }

    /// <summary>
    /// Flushes the output. Returns false if the flush is pending; <see cref="Flushed"/> then continues.
    /// </summary>
    private bool TryFlush()
    {
        // A pipe's flush is pending only when the pipe is full.
        var isLarge = _output is not GatheringWriter || _output.UnflushedBytes > _services.Options.UnsentBytesMax;
        var bufferedBytes = (_output as GatheringWriter)?.BufferedBytes ?? 0;
        var written = _written;
        var started = written is null ? 0 : _services.Time.GetTimestamp();
        _written = null;
#pragma warning disable CA2012 // The result is read once: here if already complete, otherwise in the continuation.
        _flushAwaiter = _output.FlushAsync().GetAwaiter();
#pragma warning restore CA2012
        if (written is not null)
            _services.Quotas.RecordRequestTime(written, _services.Time.GetElapsedTime(started));
        if (_flushAwaiter.IsCompleted)
        {
            ReleaseSent();
            AfterFlush(_flushAwaiter.GetResult());
            return true;
        }

        lock (_lock)
        {
            _isFlushPending = true;
            _isFlushLarge = isLarge;
            _flushStartedTimestamp = _services.Time.GetTimestamp();
            WakeReaderLocked();
        }

        Hold(_flushBufferedBytes = bufferedBytes);
        _flushAwaiter.UnsafeOnCompleted(_flushed);
        return false;
    }

    private void Flushed()
    {
        try
        {
            lock (_lock)
                _isFlushPending = false;
            Hold(-_flushBufferedBytes);
            ReleaseSent();
            AfterFlush(_flushAwaiter.GetResult());
        }
#pragma warning disable CA1031 // Any send failure closes the connection.
        catch (Exception)
#pragma warning restore CA1031
        {
            _connection.Abort(ConnectionCloseReason.ByClient);
        }

        Write();
    }

    private void AfterFlush(in FlushResult result)
    {
        if (result.IsCompleted || result.IsCanceled)
            _connection.Abort(ConnectionCloseReason.ByClient);
        else if (_endAfterFlush is { } end)
            _connection.End(end);
    }

    /// <summary>
    /// Releases the written responses. Call only after their flush has finished or been abandoned, when the output no
    /// longer reads their buffers.
    /// </summary>
    private void ReleaseSent()
    {
        while (_unsent is { } request)
        {
            _unsent = request.NextUnsent;
            request.NextUnsent = null;
            request.Release();
        }
    }

    /// <summary>Releases the completed requests and the writer role after a failure.</summary>
    private void Discard()
    {
        ReleaseSent();
        while (TakeReady(isDirty: false) is { } request)
            request.Release();
    }

    private Task WaitAsync(Func<bool> condition, bool evenIfClosed = false)
    {
        lock (_lock)
        {
            if ((_isClosed && !evenIfClosed) || condition())
                return Task.CompletedTask;
            _waitingFor = evenIfClosed ? condition : () => _isClosed || condition();
            _waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _waiting.Task;
        }
    }

    private void WakeReaderLocked()
    {
        // _waitingFor is not null when _waiting is not null: they are set together.
        if (_waiting is null || !_waitingFor!())
            return;
        _waiting.TrySetResult();
        _waiting = null;
        _waitingFor = null;
    }
}

using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using RaftLog.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Connections;

/// <summary>
/// The answers of one connection: completed in any order by any thread, written in the order of the requests (KP-1) by one thread at
/// a time, and flushed once for as many as are ready.
/// </summary>
/// <remarks>
/// The thread that completes the request at the head writes, unless another one is writing. While the read loop works through what one read brought,
/// it holds the writer's place, so that a pipelined burst leaves in one send. Record batches are sent from where they lie if the output can (<see
/// cref="GatheringWriter"/>): their answers are released after the flush. Invariants: requests leave in the order they entered; at most one thread is
/// between taking and leaving the writer's place, and a flush under way has it too; every request that entered is released exactly once, and none
/// while the output still reads what it borrowed.
/// </remarks>
internal sealed class ResponseQueue : IResponseQueue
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
    private long _lastAnsweredTimestamp;
    private long _flushStartedTimestamp;
    private long _flushBufferedBytes;
    private Mute? _mute;
    private bool _isWriting;
    private bool _isFlushPending;
    private bool _isFlushLarge;
    private ConnectionEnd? _endAfterFlush;
    private bool _isClosed;

    internal ResponseQueue(PipeWriter output, ConnectionServices services, ClientConnection connection)
    {
        _output = output;
        _services = services;
        _connection = connection;
        _flushed = Flushed;
    }

    /// <summary>Requests that entered and have not been written.</summary>
    internal int InFlight
    {
        get
        {
            lock (_lock) return _inFlight;
        }
    }

    /// <summary>True when the connection must not take on more before something has left.</summary>
    internal bool IsFull
    {
        get
        {
            lock (_lock) return IsFullLocked();
        }
    }

    /// <summary>Since when the client has left an answer unread, on the broker's monotonic clock; null when it does not.</summary>
    internal long? UnreadSince
    {
        get
        {
            lock (_lock) return _isFlushPending ? _flushStartedTimestamp : null;
        }
    }

    /// <inheritdoc/>
    public void Retain(long bytes) => Interlocked.Add(ref _retainedBytes, bytes);

    /// <inheritdoc/>
    public void Hold(long bytes) => _services.CountUnsent(bytes);

    /// <inheritdoc/>
    public void PauseReading(bool isPaused)
    {
        lock (_lock)
        {
            _pauses += isPaused ? 1 : -1;
            WakeReaderLocked();
        }
    }

    /// <inheritdoc/>
    public TimeSpan Mute(TimeSpan duration)
    {
        return MakeMute().Extend(duration);
    }

    /// <summary>Ends what <see cref="Mute"/> began.</summary>
    internal void EndMute() => _mute?.End();

    /// <summary>Ends it, and lets no other begin.</summary>
    internal void EndMutes() => MakeMute().EndForGood();

    /// <inheritdoc/>
    public MemoryPressure MemoryPressure => _services.MemoryPressure;

    /// <summary>
    /// Until when the client had a reason to be silent, on the broker's monotonic clock: when the last answer was there that has been written, or when it
    /// was or will be heard again. 0 before the first answer.
    /// </summary>
    internal long LastHeldUpTimestamp => Math.Max(Interlocked.Read(ref _lastAnsweredTimestamp), _mute?.EndTimestamp ?? 0);

    /// <summary>A request takes its place at the end.</summary>
    internal void Enter(RequestContext request)
    {
        lock (_lock)
        {
            if (_tail is null) _head = request;
            else _tail.Next = request;
            _tail = request;
            _inFlight++;
            if (request.IsExclusive) _exclusive++;
        }
    }

    /// <summary>An exclusive request is about to start: answers that wait for their turn say what is known before it.</summary>
    internal void PutTogetherWhatWaits()
    {
        RequestContext? first;
        lock (_lock) first = _head;
        for (var request = first; request is not null; request = request.Next)
        {
            if (request.IsAnswered) _ = request.Response;
        }
    }

    /// <inheritdoc/>
    public void Completed(RequestContext request)
    {
        if (_services.Faults?.CutOff(request.Api, request.ClientId) is { } reset) _ = DropAsync(request, reset);
        else MarkReady(request);
    }

    /// <summary>Withholds the response to a client that a test has cut off, and then resets the connection.</summary>
    private async Task DropAsync(RequestContext request, Task reset)
    {
        await reset;
        _connection.Abort(ConnectionEnd.ByClient);
        MarkReady(request);
    }

    private void MarkReady(RequestContext request)
    {
        if (request.ChargedBytes > 0) _connection.ReleaseRequestMemory(request.ChargedBytes);
        lock (_lock)
        {
            request.IsReady = true;
            if (request.IsExclusive) _exclusive--;
            if (_isWriting || !ReferenceEquals(_head, request))
            {
                WakeReaderLocked();
                return;
            }

            _isWriting = true;
        }

        Write();
    }

    /// <summary>Takes the writer's place for the read loop; false when somebody writes already.</summary>
    internal bool TryHold()
    {
        lock (_lock)
        {
            if (_isWriting) return false;
            _isWriting = true;
            return true;
        }
    }

    /// <summary>Gives the place from <see cref="TryHold"/> back, after writing what is ready.</summary>
    internal void Release() => Write();

    /// <summary>Completes when there is room again, or the queue is closed.</summary>
    internal Task WaitForRoomAsync() => WaitAsync(() => !IsFullLocked());

    /// <summary>Completes when every request has been answered and written, or the queue is closed.</summary>
    internal Task WaitUntilEmptyAsync() => WaitAsync(() => _head is null && !_isWriting);

    /// <summary>After <see cref="Close"/>: completes when nobody touches the pipe any more.</summary>
    internal Task WaitUntilIdleAsync() => WaitAsync(() => !_isWriting, evenIfClosed: true);

    /// <summary>Writes nothing more, and tells the requests in flight that their answers are no longer wanted.</summary>
    internal void Close()
    {
        RequestContext? first;
        lock (_lock)
        {
            if (_isClosed) return;
            _isClosed = true;
            first = _head;
            WakeReaderLocked();
        }

        EndMutes();
        for (var request = first; request is not null; request = request.Next)
        {
            if (!request.IsAnswered) request.Abandon();
        }

        if (TryHold()) Write();
    }

    /// <summary>Has every waiting request answer with what it has.</summary>
    internal void Hurry()
    {
        RequestContext? first;
        lock (_lock) first = _head;
        for (var request = first; request is not null; request = request.Next)
        {
            if (!request.IsAnswered) request.Hurry();
        }
    }

    private Mute MakeMute()
    {
        if (_mute is null) Interlocked.CompareExchange(ref _mute, new Mute(this, _services.Time), null);
        return _mute;
    }

    private bool IsFullLocked() =>
        _inFlight >= _services.Options.InFlightRequestsMax
        || _exclusive > 0
        || _pauses > 0
        || (_isFlushPending && _isFlushLarge)
        || Interlocked.Read(ref _retainedBytes) > _services.Options.UnsentBytesMax;

    /// <summary>Only the thread in the writer's place is here.</summary>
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
                    if (!isDirty || (_output.CanGetUnflushedBytes && _output.UnflushedBytes < _services.Options.UnsentBytesMax)) continue;
                }
                else if (!isDirty)
                {
                    return;
                }

                if (!TryFlush()) return;
                isDirty = false;
            }
        }
#pragma warning disable CA1031 // The writer's one seam: whatever breaks here ends this connection and nothing else.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (!_isClosed) Log.AnswerFailed(_services.Logger, _connection.Client, e);
            _connection.Abort(ConnectionEnd.OwnFault);
            Discard();
        }
    }

    /// <summary>
    /// The next request whose answer is there; null when there is none. Without one, and with nothing left to flush, the writer's place is
    /// free again.
    /// </summary>
    private RequestContext? TakeReady(bool isDirty)
    {
        lock (_lock)
        {
            if (_head is { IsReady: true } request)
            {
                _head = request.Next;
                if (_head is null) _tail = null;
                _inFlight--;
                Interlocked.Exchange(ref _lastAnsweredTimestamp, request.AnsweredTimestamp);
                return request;
            }

            if (isDirty) return null;
            _isWriting = false;
            WakeReaderLocked();
            return null;
        }
    }

    /// <summary>Encodes one answer. What it borrowed is given back at once, unless the output refers to it until it is sent.</summary>
    /// <returns>True when bytes were written.</returns>
    private bool WriteOne(RequestContext request)
    {
        var hasWritten = false;
        try
        {
            if (_isClosed || _endAfterFlush is not null) return false;
            if (request.ClosesConnection)
            {
                _endAfterFlush = request.EndsWith ?? ConnectionEnd.RequestFailed;
                return true;
            }

            // Answers that describe the cluster are put together only now, which is most of their work.
            var started = _services.Quotas.AreSet ? _services.Time.GetTimestamp() : (long?)null;
            if (request.Response is { } response)
            {
                if (started is { } since) _services.Quotas.Spent(request, _services.Time.GetElapsedTime(since));
                _mute?.Tell(response);
                if (request.IsRawToken) FrameEncoder.WriteToken(_output, ((SaslAuthenticateResponse)response).AuthBytes.Span);
                else FrameEncoder.WriteResponse(_output, request.Api, request.Version, request.CorrelationId, response);
                hasWritten = true;
                if (_services.Quotas.AreSet) _written = request;
            }

            _endAfterFlush = request.EndsWith;
            _services.Metrics.RequestAnswered(request.Api, request.FirstError, request.TimesUntilNow());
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

    /// <summary>Sends; false when the send is under way and <see cref="Flushed"/> will go on.</summary>
    private bool TryFlush()
    {
        // A pipe has us wait only when it is full.
        var isLarge = _output is not GatheringWriter || _output.UnflushedBytes > _services.Options.UnsentBytesMax;
        var bufferedBytes = (_output as GatheringWriter)?.BufferedBytes ?? 0;
        var written = _written;
        var started = written is null ? 0 : _services.Time.GetTimestamp();
        _written = null;
#pragma warning disable CA2012 // The result is read once: here when it is there, otherwise in the continuation.
        _flushAwaiter = _output.FlushAsync().GetAwaiter();
#pragma warning restore CA2012
        if (written is not null) _services.Quotas.Spent(written, _services.Time.GetElapsedTime(started));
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
            lock (_lock) _isFlushPending = false;
            Hold(-_flushBufferedBytes);
            ReleaseSent();
            AfterFlush(_flushAwaiter.GetResult());
        }
#pragma warning disable CA1031 // A send that failed is the end of the connection, however it failed.
        catch (Exception)
#pragma warning restore CA1031
        {
            _connection.Abort(ConnectionEnd.ByClient);
        }

        Write();
    }

    private void AfterFlush(in FlushResult result)
    {
        if (result.IsCompleted || result.IsCanceled) _connection.Abort(ConnectionEnd.ByClient);
        else if (_endAfterFlush is { } end) _connection.End(end);
    }

    /// <summary>No flush is under way, and none will follow. So the output no longer reads bytes that answers have borrowed.</summary>
    private void ReleaseSent()
    {
        while (_unsent is { } request)
        {
            _unsent = request.NextUnsent;
            request.NextUnsent = null;
            request.Release();
        }
    }

    /// <summary>After a failure: releases what is answered and leaves the writer's place.</summary>
    private void Discard()
    {
        ReleaseSent();
        while (TakeReady(isDirty: false) is { } request) request.Release();
    }

    private Task WaitAsync(Func<bool> condition, bool evenIfClosed = false)
    {
        lock (_lock)
        {
            if ((_isClosed && !evenIfClosed) || condition()) return Task.CompletedTask;
            _waitingFor = evenIfClosed ? condition : () => _isClosed || condition();
            _waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _waiting.Task;
        }
    }

    private void WakeReaderLocked()
    {
        if (_waiting is null || !_waitingFor!()) return; // set together with _waiting
        _waiting.TrySetResult();
        _waiting = null;
        _waitingFor = null;
    }
}

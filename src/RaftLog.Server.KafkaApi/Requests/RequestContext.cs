using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// One request and its position in the connection's response queue. A handler may respond on any thread. Only the first
/// response counts, so a timeout can safely race with a completion.
/// </summary>
internal sealed class RequestContext(
    IResponseQueue queue,
    ClientIdentity client,
    RequestHeader header,
    TimeProvider time
) : IAuthorizableRequest
{
    private readonly long _receivedTimestamp = time.GetTimestamp();
    private long _handledTimestamp;
    private long _completedTimestamp;
    private int _isCompleted;
    private long _retainedBytes;
    private long _heldBytes;
    private IPendingWork? _pending;
    private bool _isAbandoned;
    private bool _completesEarly;
    private Func<IWireMessage>? _buildResponse;
    private IWireMessage? _response;

    public ClientIdentity Client => client;

    public ApiKey Api { get; } = header.RequestApiKey;

    public string? Route { get; init; }

    internal short Version { get; init; } = header.RequestApiVersion;

    internal int CorrelationId { get; } = header.CorrelationId;

    /// <summary>The <c>client.id</c>; empty if there is none.</summary>
    public string ClientId { get; } = header.ClientId ?? "";

    /// <summary>
    /// The payload that owns the request's bytes, for handlers that retain some of them. Null if they are in the
    /// connection's buffer. Valid only until the handler returns.
    /// </summary>
    internal Payload? Frame { get; init; }

    /// <summary>The injected fault; null except in client tests.</summary>
    internal RequestFault? Fault { get; init; }

    /// <summary>
    /// Optional callback, invoked before the response is sent. The argument is null if the response is deferred or
    /// there is none.
    /// </summary>
    internal Action<IWireMessage?>? Completed { get; set; }

    /// <summary>The first error noted, for metrics.</summary>
    internal ErrorCode FirstError { get; private set; }

    internal bool IsCompleted => Volatile.Read(ref _isCompleted) != 0;

    // The following members are used by the response queue.

    /// <summary>The response, or null if there is none. A deferred response is built on first access.</summary>
    internal IWireMessage? Response => _response ?? BuildDeferredResponse();

    /// <summary>The buffers that the response references; disposed once it is written or dropped.</summary>
    internal IDisposable? Borrowed { get; private set; }

    /// <summary>True to close the connection instead of responding.</summary>
    internal bool ClosesConnection { get; private set; }

    /// <summary>The reason to close the connection after this response; null to keep it open.</summary>
    internal ConnectionCloseReason? CloseReason { get; set; }

    /// <summary>True when the request and response are raw SASL tokens without headers.</summary>
    internal bool IsRawToken { get; init; }

    /// <summary>True once the queue may write the response; guarded by the queue's lock.</summary>
    internal bool IsReady { get; set; }

    internal RequestContext? Next { get; set; }

    /// <summary>
    /// Links the responses that are written but not yet sent. Owned by the thread with the writer role.
    /// </summary>
    internal RequestContext? NextUnsent { get; set; }

    /// <summary>The request bytes charged to the broker's memory budget until the response is ready.</summary>
    internal int ChargedBytes { get; set; }

    /// <summary>True if no further request is read until this request completes.</summary>
    internal bool IsExclusive { get; set; }

    /// <summary>False for a request that this broker runs for itself or for another broker.</summary>
    internal bool HasConnection => queue is not ConnectionlessResponseQueue;

    /// <summary>Returns a header with which the request can run again, here or on another broker.</summary>
    internal RequestHeader CopyHeader() =>
        new()
        {
            RequestApiKey = Api,
            RequestApiVersion = Version,
            CorrelationId = CorrelationId,
            ClientId = ClientId,
        };

    /// <summary>Records an error for metrics. Only the first is kept.</summary>
    internal void RecordError(ErrorCode error)
    {
        if (FirstError == ErrorCode.None)
            FirstError = error;
    }

    /// <summary>True if the client gets a conversion of the response, whose size counts for its quota.</summary>
    internal bool IsConverted { get; init; }

    /// <summary>The memory pressure caused by the unsent responses of all clients.</summary>
    internal MemoryPressure MemoryPressure => queue.MemoryPressure;

    /// <inheritdoc cref="IResponseQueue.ResponseBytesAvailable"/>
    internal int ResponseBytesAvailable => queue.ResponseBytesAvailable;

    /// <summary>The time since the request was fully received.</summary>
    internal TimeSpan Age => time.GetElapsedTime(_receivedTimestamp);

    /// <summary>The time at which the response became ready, on the broker's monotonic clock.</summary>
    internal long CompletedTimestamp => _completedTimestamp;

    /// <summary>
    /// Charges the response's actual or expected bytes against the connection's limit on unsent bytes.
    /// </summary>
    internal void Retain(long bytes)
    {
        _retainedBytes += bytes;
        queue.Retain(bytes);
    }

    /// <summary>Counts response memory toward the broker-wide total until the response is released.</summary>
    internal void Hold(long bytes)
    {
        _heldBytes += bytes;
        queue.Hold(bytes);
    }

    /// <summary>
    /// Holds the memory that a large read may fill, so that concurrent reads do not all count on the same free memory.
    /// That is twice the records' size, because writing a response copies its small batches.
    /// </summary>
    /// <returns>The bytes to subtract with <see cref="Hold"/> after the read.</returns>
    internal long Claim(int bytesMax)
    {
        var claimed = 2L * Math.Max(0, bytesMax - FetchOptions.SmallResponseBytes);
        Hold(claimed);
        return claimed;
    }

    internal void PauseReading(bool isPaused) => queue.PauseReading(isPaused);

    /// <summary>Mutes a client that has exceeded a quota.</summary>
    /// <returns>The time by which the mute was extended.</returns>
    internal TimeSpan Mute(TimeSpan duration) => queue.Mute(duration);

    /// <summary>Completes the request with a response.</summary>
    /// <param name="response">The response, in the request's version.</param>
    /// <param name="borrowed">The owner of the response's buffers; disposed once they are written or dropped.</param>
    /// <returns>
    /// False if the request was already completed, in which case <paramref name="borrowed"/> has been disposed.
    /// </returns>
    internal bool Respond(IWireMessage response, IDisposable? borrowed = null) =>
        Finish(response, null, borrowed, closes: false);

    /// <summary>
    /// Completes the request with a deferred response, built after all earlier responses so that it is never staler
    /// than they are. It does not reflect changes made by a later exclusive request
    /// (<see cref="RequestOrder.Exclusive"/>).
    /// </summary>
    /// <param name="buildResponse">
    /// Builds the response, usually on the writing thread. Must use only in-memory state and must not block.
    /// </param>
    /// <param name="borrowed">As for <see cref="Respond"/>.</param>
    internal bool RespondDeferred(Func<IWireMessage> buildResponse, IDisposable? borrowed = null) =>
        Finish(null, buildResponse, borrowed, closes: false);

    /// <summary>Completes the request without a response (acks=0).</summary>
    internal bool CompleteWithoutResponse() => Finish(null, null, null, closes: false);

    /// <summary>Closes the connection after all earlier responses have been sent.</summary>
    internal bool CloseConnection() => Finish(null, null, null, closes: true);

    /// <summary>Records that the handler has returned, whether or not it has responded.</summary>
    internal void MarkHandled()
    {
        if (!IsCompleted)
            Volatile.Write(ref _handledTimestamp, time.GetTimestamp());
    }

    /// <summary>
    /// Registers work to notify when the request is abandoned or must complete early. Notifies immediately if that has
    /// already happened.
    /// </summary>
    internal void SetPendingWork(IPendingWork work)
    {
        Volatile.Write(ref _pending, work);
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _isAbandoned))
            work.Abandon();
        else if (Volatile.Read(ref _completesEarly))
            work.CompleteEarly();
    }

    /// <summary>Notifies the pending work that the connection has closed.</summary>
    internal void Abandon()
    {
        Volatile.Write(ref _isAbandoned, true);
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _pending)?.Abandon();
    }

    /// <summary>Makes the pending work respond now, because the connection is draining.</summary>
    internal void CompleteEarly()
    {
        Volatile.Write(ref _completesEarly, true);
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _pending)?.CompleteEarly();
    }

    /// <summary>Returns the latency breakdown. Call when the response is written.</summary>
    internal RequestTimes TimesUntilNow()
    {
        // Another thread may respond before the handler returns. The waiting time is then zero.
        var handled = Volatile.Read(ref _handledTimestamp);
        if (handled == 0 || handled > _completedTimestamp)
            handled = _completedTimestamp;
        return new RequestTimes(
            time.GetElapsedTime(_receivedTimestamp, handled),
            time.GetElapsedTime(handled, _completedTimestamp),
            time.GetElapsedTime(_completedTimestamp)
        );
    }

    /// <summary>Releases the response's resources, whether or not it was written.</summary>
    internal void Release()
    {
        Borrowed?.Dispose();
        Borrowed = null;
        (_buildResponse, _response) = (null, null);
        if (_retainedBytes != 0)
            queue.Retain(-_retainedBytes);
        _retainedBytes = 0;
        if (_heldBytes != 0)
            queue.Hold(-_heldBytes);
        _heldBytes = 0;
    }

    /// <summary>
    /// Builds a deferred response once. The writing and reading threads may both call this, and get the same response.
    /// </summary>
    private IWireMessage? BuildDeferredResponse()
    {
        if (_buildResponse is not { } buildResponse)
            return null;
        lock (buildResponse)
            return _response ??= buildResponse();
    }

    private bool Finish(IWireMessage? response, Func<IWireMessage>? buildResponse, IDisposable? borrowed, bool closes)
    {
        if (Interlocked.Exchange(ref _isCompleted, 1) != 0)
        {
            borrowed?.Dispose();
            return false;
        }

        _completedTimestamp = time.GetTimestamp();
        (_response, _buildResponse) = (response, buildResponse);
        Borrowed = borrowed;
        Completed?.Invoke(response);
        ClosesConnection = closes || Fault is { DropsResponse: true };
        if (Fault is { } fault && fault.Delay > TimeSpan.Zero)
            _ = CompleteLaterAsync(fault.Delay);
        else
            queue.Completed(this);
        return true;
    }

    private async Task CompleteLaterAsync(TimeSpan delay)
    {
        await Task.Delay(delay, time);
        queue.Completed(this);
    }
}

using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Connections;

namespace RaftLog.Server.Requests;

/// <summary>
/// One request and its place among the answers of its connection. A handler answers it exactly once, on any thread; what comes
/// after the first answer is dropped, so that a timeout and a completion may race.
/// </summary>
internal sealed class RequestContext(IResponseQueue queue, ClientIdentity client, RequestHeader header, TimeProvider time)
{
    private readonly long _receivedTimestamp = time.GetTimestamp();
    private long _handledTimestamp;
    private long _answeredTimestamp;
    private int _isAnswered;
    private long _retainedBytes;
    private long _heldBytes;
    private IPendingWork? _pending;
    private bool _isAbandoned;
    private bool _isHurried;
    private Func<IWireMessage>? _answerInTurn;
    private IWireMessage? _response;

    /// <summary>Who asks.</summary>
    internal ClientIdentity Client => client;

    /// <summary>The API.</summary>
    internal ApiKey Api { get; } = header.RequestApiKey;

    /// <summary>The version of request and answer.</summary>
    internal short Version { get; init; } = header.RequestApiVersion;

    /// <summary>The client's number for the request.</summary>
    internal int CorrelationId { get; } = header.CorrelationId;

    /// <summary>The client's name for itself; empty when it has none.</summary>
    internal string ClientId { get; } = header.ClientId ?? "";

    /// <summary>
    /// What holds the request's bytes, for a handler that keeps part of them; null when they are the connection's own. Only until the handler
    /// returns.
    /// </summary>
    internal Payload? Frame { get; init; }

    /// <summary>What goes wrong with it on purpose; null but in tests of clients.</summary>
    internal RequestFault? Fault { get; init; }

    /// <summary>Told the answer before the client is; null when nobody wants to know. With a null answer there is none yet, or never.</summary>
    internal Action<IWireMessage?>? Answered { get; set; }

    /// <summary>The first error noted, for metrics.</summary>
    internal ErrorCode FirstError { get; private set; }

    /// <summary>True once an answer has been given.</summary>
    internal bool IsAnswered => Volatile.Read(ref _isAnswered) != 0;

    // What follows belongs to the response queue.

    /// <summary>The answer; null for none. First read when its turn has come, and put together then if it was to be.</summary>
    internal IWireMessage? Response => _response ?? PutTogether();

    /// <summary>What the answer borrows; disposed once it is written or dropped.</summary>
    internal IDisposable? Borrowed { get; private set; }

    /// <summary>True when the connection is to be closed in place of an answer.</summary>
    internal bool ClosesConnection { get; private set; }

    /// <summary>Why the connection ends with the answer; null when it goes on.</summary>
    internal ConnectionEnd? EndsWith { get; set; }

    /// <summary>True when request and answer are SASL tokens without headers.</summary>
    internal bool IsRawToken { get; init; }

    /// <summary>True once the queue may write the answer; guarded by the queue's lock.</summary>
    internal bool IsReady { get; set; }

    /// <summary>The next request of the connection.</summary>
    internal RequestContext? Next { get; set; }

    /// <summary>Another written answer whose bytes are not sent yet; of the thread in the writer's place.</summary>
    internal RequestContext? NextUnsent { get; set; }

    /// <summary>Bytes of the request that are charged to the broker's budget until the answer is there.</summary>
    internal int ChargedBytes { get; set; }

    /// <summary>True when nothing after this request is read before it is answered.</summary>
    internal bool IsExclusive { get; set; }

    /// <summary>Notes an error of the answer.</summary>
    internal void Note(ErrorCode error)
    {
        if (FirstError == ErrorCode.None) FirstError = error;
    }

    /// <summary>The state of the memory for unsent responses.</summary>
    internal MemoryPressure MemoryPressure => queue.MemoryPressure;

    /// <summary>How long ago the request was there as a whole.</summary>
    internal TimeSpan Age => time.GetElapsedTime(_receivedTimestamp);

    /// <summary>When the answer was there, on the broker's monotonic clock.</summary>
    internal long AnsweredTimestamp => _answeredTimestamp;

    /// <summary>Counts bytes the answer holds, or will, against what the connection may hold.</summary>
    internal void Retain(long bytes)
    {
        _retainedBytes += bytes;
        queue.Retain(bytes);
    }

    /// <summary>The answer has so many bytes in memory until it is released.</summary>
    internal void Hold(long bytes)
    {
        _heldBytes += bytes;
        queue.Hold(bytes);
    }

    /// <summary>Reads nothing more from the client until this is taken back.</summary>
    internal void PauseReading(bool isPaused) => queue.PauseReading(isPaused);

    /// <summary>Has the client not heard for a while, because it is over a quota.</summary>
    /// <returns>By how much that is longer than it would have been.</returns>
    internal TimeSpan Mute(TimeSpan duration) => queue.Mute(duration);

    /// <summary>Answers.</summary>
    /// <param name="response">The answer, in the version of the request.</param>
    /// <param name="borrowed">What the answer's bytes are borrowed from; disposed once they are written or dropped.</param>
    /// <returns>False when it had been answered before; <paramref name="borrowed"/> has then been disposed.</returns>
    internal bool Respond(IWireMessage response, IDisposable? borrowed = null) => Finish(response, null, borrowed, closes: false);

    /// <summary>
    /// Answers with what is known when everything before this request has been answered: the answer may wait behind others, and must not take
    /// back what they say. What an exclusive request behind it changes does not show in it (<see cref="RequestOrder.Exclusive"/>).
    /// </summary>
    /// <param name="answer">Puts the answer together, on the thread that writes it: from memory, and without waiting.</param>
    /// <param name="borrowed">As for <see cref="Respond"/>.</param>
    internal bool RespondInTurn(Func<IWireMessage> answer, IDisposable? borrowed = null) => Finish(null, answer, borrowed, closes: false);

    /// <summary>Ends the request without an answer (acks=0).</summary>
    internal bool RespondNothing() => Finish(null, null, null, closes: false);

    /// <summary>Closes the connection once everything before this request has been answered.</summary>
    internal bool CloseConnection() => Finish(null, null, null, closes: true);

    /// <summary>The handler has returned; the answer may come later, or have come already.</summary>
    internal void Handled()
    {
        if (!IsAnswered) Volatile.Write(ref _handledTimestamp, time.GetTimestamp());
    }

    /// <summary>
    /// Registers work that is told when the client no longer waits for the answer: at once, if that is so already.
    /// </summary>
    internal void Pend(IPendingWork work)
    {
        Volatile.Write(ref _pending, work);
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _isAbandoned)) work.Abandon();
        else if (Volatile.Read(ref _isHurried)) work.Hurry();
    }

    /// <summary>The connection is gone.</summary>
    internal void Abandon()
    {
        Volatile.Write(ref _isAbandoned, true);
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _pending)?.Abandon();
    }

    /// <summary>The broker is stopping.</summary>
    internal void Hurry()
    {
        Volatile.Write(ref _isHurried, true);
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _pending)?.Hurry();
    }

    /// <summary>Where the time went, as of now: the answer is being written.</summary>
    internal RequestTimes TimesUntilNow()
    {
        // An answer on another thread may overtake the handler's return, which then says nothing of the wait.
        var handled = Volatile.Read(ref _handledTimestamp);
        if (handled == 0 || handled > _answeredTimestamp) handled = _answeredTimestamp;
        return new RequestTimes(
            time.GetElapsedTime(_receivedTimestamp, handled),
            time.GetElapsedTime(handled, _answeredTimestamp),
            time.GetElapsedTime(_answeredTimestamp));
    }

    /// <summary>Lets go of the answer, written or not.</summary>
    internal void Release()
    {
        Borrowed?.Dispose();
        Borrowed = null;
        (_answerInTurn, _response) = (null, null);
        if (_retainedBytes != 0) queue.Retain(-_retainedBytes);
        _retainedBytes = 0;
        if (_heldBytes != 0) queue.Hold(-_heldBytes);
        _heldBytes = 0;
    }

    /// <summary>Called by the thread that writes, or by the one that reads the client's next request. The second gets the same answer.</summary>
    private IWireMessage? PutTogether()
    {
        if (_answerInTurn is not { } answer) return null;
        lock (answer) return _response ??= answer();
    }

    private bool Finish(IWireMessage? response, Func<IWireMessage>? answerInTurn, IDisposable? borrowed, bool closes)
    {
        if (Interlocked.Exchange(ref _isAnswered, 1) != 0)
        {
            borrowed?.Dispose();
            return false;
        }

        _answeredTimestamp = time.GetTimestamp();
        (_response, _answerInTurn) = (response, answerInTurn);
        Borrowed = borrowed;
        Answered?.Invoke(response);
        ClosesConnection = closes || Fault is { LosesAnswer: true };
        if (Fault is { } fault && fault.Delay > TimeSpan.Zero) _ = CompleteLaterAsync(fault.Delay);
        else queue.Completed(this);
        return true;
    }

    private async Task CompleteLaterAsync(TimeSpan delay)
    {
        await Task.Delay(delay, time);
        queue.Completed(this);
    }
}

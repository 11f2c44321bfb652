using System.Buffers.Binary;
using System.Runtime.ExceptionServices;

namespace RaftLog.Client.Connections;

/// <content>
/// Response handling. A dedicated thread reads responses and, if no other response is pending, runs the awaiting application code inline. Sequential
/// requests thus avoid waking a second thread, which costs more than handling most responses. A new reader thread takes over if another thread sends
/// a request in the meantime, or if the application code runs too long.
/// </content>
internal sealed partial class BrokerConnection
{
    /// <summary>The watchdog interval. Application code may hold the reader thread for one to two intervals.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMilliseconds(20);

    /// <summary>Larger fetch responses are processed on another thread, so that the next records can arrive meanwhile.</summary>
    private const int FewRecordsBytes = 16 << 10;

    private readonly FrameReceiver _frames;
    private readonly ITimer _watch;
    private readonly ReaderThreadHandoff _handoff = new();
    private bool _isWatched;

    private void StartReceiving()
    {
        try
        {
            new Thread(static connection => ((BrokerConnection)connection!).Receive()) { IsBackground = true, Name = "RaftLog reader" }.UnsafeStart(this);
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            Close(Broken(e));
        }
    }

    private void Receive()
    {
        var own = ExecutionContext.Capture();
        try
        {
            while (true)
            {
                var frame = _frames.Receive();
                var call = Match(frame);
                var isMuch = call.Api == ApiKey.Fetch && frame.Length > FewRecordsBytes;
                var continuation = call.Take(frame);
                if (isMuch || !TryLeave())
                {
                    continuation.Begin(mayRunPrograms: false);
                    continue;
                }

                RunProgram(continuation);
                if (own is not null) ExecutionContext.Restore(own); // application code may have changed the context
                lock (_gate)
                {
                    if (!_handoff.ComeBack(Environment.CurrentManagedThreadId)) return;
                }
            }
        }
        catch (Exception e)
        {
            // Error boundary: this loop is not awaited, and pending calls would hang unless they are failed.
            Close(Broken(e));
        }
    }

    /// <summary>Returns the call that a response belongs to.</summary>
    private PendingCall Match(Payload frame)
    {
        PendingCall? call;
        lock (_gate)
        {
            _unanswered.TryDequeue(out call);
            _usedAt = Time.GetTimestamp();
        }

        if (call is not null && frame.Length >= sizeof(int) && BinaryPrimitives.ReadInt32BigEndian(frame.Span) == call.CorrelationId)
        {
            _isProven |= !IsLogin(call) && call.Api != ApiKey.ApiVersions;
            return call;
        }

        frame.Release();
        var problem = new Problem(ErrorCode.NetworkException, _address.ToString(), "The broker sent a response with an unexpected correlation id.");
        call?.Fail(problem, mayHaveArrived: true);
        throw new IOException(problem.Detail);
    }

    /// <summary>Returns true if no response is pending and the reader thread may run application code inline.</summary>
    private bool TryLeave()
    {
        lock (_gate)
        {
            if (_end is not null || _isSending || _isLoggingIn || _unanswered.Count + _unsent.Count + _unsentLogin.Count > 0) return false;
            if (!_handoff.TryLeave(Environment.CurrentManagedThreadId)) return false;
            if (!_isWatched) _isWatched = _watch.Change(AbsenceMax, Timeout.InfiniteTimeSpan);
            return true;
        }
    }

    private static void RunProgram(IContinuation continuation)
    {
        try
        {
            continuation.Begin(mayRunPrograms: true);
        }
        catch (Exception e)
        {
            // An unhandled application exception. Rethrow on the thread pool, so that it ends the process as usual and is not reported as a
            // connection error.
            ThreadPool.UnsafeQueueUserWorkItem(static thrown => thrown.Throw(), ExceptionDispatchInfo.Capture(e), preferLocal: false);
        }
    }

    private void WatchOver()
    {
        lock (_gate)
        {
            if (_end is not null) return;
            var (isOverdue, lookAgain) = _handoff.LookAround();
            _isWatched = lookAgain && _watch.Change(AbsenceMax, Timeout.InfiniteTimeSpan);
            if (!isOverdue) return;
        }

        StartReceiving();
    }
}

using System.Buffers.Binary;
using System.Runtime.ExceptionServices;

namespace RaftLog.Client.Connections;

/// <content>
/// The answers. A thread of the connection's own reads them, and runs the program that waited for one when no other is due. So a program that sends one request
/// after the other needs no second thread: waking one costs more than most answers are worth. If somebody else asks for something while the program has the
/// thread, or it keeps it for long, another thread reads on.
/// </content>
internal sealed partial class BrokerConnection
{
    /// <summary>A program may keep the thread for as long, or for twice that.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMilliseconds(20);

    /// <summary>A program that has fetched more works on it while the next records arrive, so it gets another thread.</summary>
    private const int FewRecordsBytes = 16 << 10;

    private readonly FrameReceiver _frames;
    private readonly ITimer _watch;
    private readonly Attendance _attendance = new();
    private bool _isWatched;

    private void StartReceiving()
    {
        try
        {
            new Thread(static connection => ((BrokerConnection)connection!).Receive()) { IsBackground = true, Name = "RaftLog answers" }.UnsafeStart(this);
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
                var sequel = call.Take(frame);
                if (isMuch || !TryLeave())
                {
                    sequel.Begin(mayRunPrograms: false);
                    continue;
                }

                RunProgram(sequel);
                if (own is not null) ExecutionContext.Restore(own); // a program may leave something behind
                lock (_gate)
                {
                    if (!_attendance.ComeBack(Environment.CurrentManagedThreadId)) return;
                }
            }
        }
        catch (Exception e)
        {
            // The seam: nobody awaits this loop, and a call that it forgot would hang.
            Close(Broken(e));
        }
    }

    /// <summary>The call that an answer belongs to.</summary>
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
        var problem = new Problem(ErrorCode.NetworkException, _address.ToString(), "It sent an answer that nobody asked for.");
        call?.Fail(problem, mayHaveArrived: true);
        throw new IOException(problem.Detail);
    }

    /// <summary>True when the thread may run a program before it reads on, since no answer is due.</summary>
    private bool TryLeave()
    {
        lock (_gate)
        {
            if (_end is not null || _isSending || _isLoggingIn || _unanswered.Count + _unsent.Count + _unsentLogin.Count > 0) return false;
            if (!_attendance.TryLeave(Environment.CurrentManagedThreadId)) return false;
            if (!_isWatched) _isWatched = _watch.Change(AbsenceMax, Timeout.InfiniteTimeSpan);
            return true;
        }
    }

    private static void RunProgram(ISequel sequel)
    {
        try
        {
            sequel.Begin(mayRunPrograms: true);
        }
        catch (Exception e)
        {
            // The program's own, which nobody has caught. It ends the process from the pool's threads as well, and does not look like a broken connection.
            ThreadPool.UnsafeQueueUserWorkItem(static thrown => thrown.Throw(), ExceptionDispatchInfo.Capture(e), preferLocal: false);
        }
    }

    private void WatchOver()
    {
        lock (_gate)
        {
            if (_end is not null) return;
            var (isOverdue, lookAgain) = _attendance.LookAround();
            _isWatched = lookAgain && _watch.Change(AbsenceMax, Timeout.InfiniteTimeSpan);
            if (!isOverdue) return;
        }

        StartReceiving();
    }
}

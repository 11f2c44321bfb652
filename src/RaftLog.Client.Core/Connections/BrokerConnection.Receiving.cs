using System.Buffers.Binary;
using System.Runtime.ExceptionServices;

namespace RaftLog.Client.Connections;

/// <content>
/// Response handling. A dedicated thread reads responses and, if no other response is pending, runs the awaiting
/// application code inline. Sequential requests thus avoid waking a second thread, which costs more than handling most
/// responses. A new reader thread takes over if another thread sends a request in the meantime, or if the application
/// code runs too long.
/// </content>
internal sealed partial class BrokerConnection
{
    /// <summary>The watchdog interval. Application code may hold the reader thread for one to two intervals.</summary>
    private static readonly TimeSpan InlineTimeMax = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Larger fetch responses are processed on another thread, so that the next records can arrive meanwhile.
    /// </summary>
    private const int InlineFetchBytesMax = 16 << 10;

    private readonly FrameReceiver _frames;
    private readonly ITimer _watchdog;
    private readonly ReaderThreadHandoff _handoff = new();
    private bool _isWatchdogArmed;

    /// <summary>The watchdog monitors real threads, so it must not use a test clock.</summary>
    private ITimer CreateWatchdog() =>
        TimeProvider.System.CreateTimer(
            static state => ((BrokerConnection)state!).OnWatchdog(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );

    private void StartReceiving()
    {
        try
        {
            new Thread(static connection => ((BrokerConnection)connection!).Receive())
            {
                IsBackground = true,
                Name = "RaftLog reader",
            }.UnsafeStart(this);
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            Close(ConnectionLost(e));
        }
    }

    private void Receive()
    {
        var readerContext = ExecutionContext.Capture();
        try
        {
            while (true)
            {
                var frame = _frames.Receive();
                var call = Match(frame);
                var isLargeFetch = call.Api == ApiKey.Fetch && frame.Length > InlineFetchBytesMax;
                var continuation = call.OnResponse(frame);
                if (isLargeFetch || !TryBeginInline())
                {
                    continuation.Continue(mayRunUserCode: false);
                    continue;
                }

                RunInline(continuation);
                // Restore the reader thread's execution context, because application code may have changed it.
                if (readerContext is not null)
                    ExecutionContext.Restore(readerContext);
                lock (_gate)
                {
                    if (!_handoff.EndInline(Environment.CurrentManagedThreadId))
                        return;
                }
            }
        }
        catch (Exception e)
        {
            // Error boundary: this loop is not awaited, and pending calls would hang unless they are failed.
            Close(ConnectionLost(e));
        }
    }

    /// <summary>Reads a stream of <see cref="RaftLogClientOptions.OpenStream"/>, without a thread.</summary>
    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                var frame = await _frames.ReceiveAsync().ConfigureAwait(false);
                Match(frame).OnResponse(frame).Continue(mayRunUserCode: false);
            }
        }
        catch (Exception e)
        {
            // Error boundary, as in Receive.
            Close(ConnectionLost(e));
        }
    }

    /// <summary>Returns the call that a response belongs to.</summary>
    private PendingCall Match(Payload frame)
    {
        PendingCall? call;
        lock (_gate)
        {
            _inFlight.TryDequeue(out call);
            _usedAt = Time.GetTimestamp();
        }

        if (
            call is not null
            && frame.Length >= sizeof(int)
            && BinaryPrimitives.ReadInt32BigEndian(frame.Span) == call.CorrelationId
        )
        {
            _hasServedRequest |= !IsSasl(call) && call.Api != ApiKey.ApiVersions;
            return call;
        }

        frame.Release();
        var problem = new Problem(
            ErrorCode.NetworkException,
            _address.ToString(),
            "The broker sent a response with an unexpected correlation id."
        );
        call?.Fail(problem, mayHaveArrived: true);
        throw new IOException(problem.Detail);
    }

    /// <summary>Returns true if no response is pending and the reader thread may run application code inline.</summary>
    private bool TryBeginInline()
    {
        lock (_gate)
        {
            if (
                _closeReason is not null
                || _isSending
                || _isAuthenticating
                || _inFlight.Count + _unsent.Count + _unsentSasl.Count > 0
            )
                return false;
            if (!_handoff.TryBeginInline(Environment.CurrentManagedThreadId))
                return false;
            if (!_isWatchdogArmed)
                _isWatchdogArmed = _watchdog.Change(InlineTimeMax, Timeout.InfiniteTimeSpan);
            return true;
        }
    }

    private static void RunInline(IContinuation continuation)
    {
        try
        {
            continuation.Continue(mayRunUserCode: true);
        }
        catch (Exception e)
        {
            // An unhandled application exception. Rethrow on the thread pool, so that it ends the process as usual and
            // is not reported as a connection error.
            ThreadPool.UnsafeQueueUserWorkItem(
                static thrown => thrown.Throw(),
                ExceptionDispatchInfo.Capture(e),
                preferLocal: false
            );
        }
    }

    private void OnWatchdog()
    {
        lock (_gate)
        {
            if (_closeReason is not null)
                return;
            var (isOverdue, checkAgain) = _handoff.CheckOverdue();
            _isWatchdogArmed = checkAgain && _watchdog.Change(InlineTimeMax, Timeout.InfiniteTimeSpan);
            if (!isOverdue)
                return;
        }

        StartReceiving();
    }
}

using System.Threading.Tasks.Sources;

namespace RaftLog.Client.Connections;

/// <summary>A request whose response is awaited once. The awaiter releases the frame.</summary>
internal sealed class AwaitedCall(ApiKey api, IWireMessage request)
    : PendingCall(api, request),
        IContinuation,
        IValueTaskSource<Payload>,
        IDisposable
{
    private ManualResetValueTaskSourceCore<Payload> _result;
    private CancellationTokenRegistration _cancellation;
    private Payload? _frame;
    private int _isEnded;

    internal override bool IsCompleted => Volatile.Read(ref _isEnded) != 0;

    /// <summary>
    /// Waits for the response. Cancellation ends only the wait: the request keeps its place in the response order.
    /// </summary>
    internal ValueTask<Payload> WaitAsync(CancellationToken ct)
    {
        _cancellation = ct.UnsafeRegister(
            static (state, token) => ((AwaitedCall)state!).End(new OperationCanceledException(token)),
            this
        );
        return new ValueTask<Payload>(this, _result.Version);
    }

    internal override IContinuation OnResponse(Payload frame)
    {
        _frame = frame;
        return this;
    }

    internal override void Fail(Problem problem, bool mayHaveArrived) =>
        End(new CallFailedException(problem, mayHaveArrived));

    public void Dispose()
    {
        Volatile.Write(ref _isEnded, 1);
        _cancellation.Dispose();
    }

    void IContinuation.Continue(bool mayRunUserCode)
    {
        var frame = _frame!; // _frame is not null: OnResponse has set it.
        if (Interlocked.Exchange(ref _isEnded, 1) != 0)
        {
            frame.Release();
            return;
        }

        _result.RunContinuationsAsynchronously = !mayRunUserCode;
        _result.SetResult(frame);
    }

    Payload IValueTaskSource<Payload>.GetResult(short token) => _result.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<Payload>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<Payload>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _result.OnCompleted(continuation, state, token, flags);

    private void End(Exception failure)
    {
        if (Interlocked.Exchange(ref _isEnded, 1) != 0)
            return;
        _result.RunContinuationsAsynchronously = true;
        _result.SetException(failure);
    }
}

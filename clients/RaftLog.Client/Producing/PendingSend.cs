using System.Threading.Tasks.Sources;

namespace RaftLog.Client.Producing;

/// <summary>A caller of <see cref="Producer{TKey,TValue}"/> who waits for one record's result. Serves another one afterwards.</summary>
internal sealed class PendingSend(PendingSends sends) : IValueTaskSource<RecordMetadata>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<RecordMetadata> _result;
    private CancellationTokenRegistration _cancellation;
    private RecordMetadata _written;
    private RaftLogException? _failure;
    private int _isOver;
    private bool _isFree;

    /// <summary>The next in the list that it is in: of a batch's, or of those to be told.</summary>
    internal PendingSend? Next { get; set; }

    /// <summary>The record's place in its batch.</summary>
    internal int Index { get; set; }

    /// <summary>True if a batch that the record opens is sent without linger.</summary>
    internal bool IsLone { get; set; }

    /// <summary>What the caller gets, to be awaited once. Cancelling ends the wait; the record stays on its way.</summary>
    internal ValueTask<RecordMetadata> WaitAsync(CancellationToken ct)
    {
        var result = new ValueTask<RecordMetadata>(this, _result.Version);
        if (ct.CanBeCanceled) _cancellation = ct.UnsafeRegister(static (state, token) => ((PendingSend)state!).Cancel(token), this);
        return result;
    }

    /// <summary>Nobody waits: the record was not taken in.</summary>
    internal void Forget() => _cancellation.Dispose();

    /// <summary>The record was written. The caller learns of it when the sender has done its work.</summary>
    internal void Written(in RecordMetadata written)
    {
        _written = written;
        sends.Add(this);
    }

    /// <summary>The record failed.</summary>
    internal void Failed(RaftLogException failure)
    {
        _failure = failure;
        sends.Add(this);
    }

    /// <summary>Tells the result. The caller goes on here.</summary>
    public void Execute()
    {
        if (Interlocked.Exchange(ref _isOver, 1) != 0) return;

        // Not when the result is taken: nobody may take it, and the token may live as long as the application.
        _isFree = _cancellation == default || _cancellation.Unregister();
        if (_failure is null) _result.SetResult(_written);
        else _result.SetException(_failure);
    }

    RecordMetadata IValueTaskSource<RecordMetadata>.GetResult(short token)
    {
        // A program that blocks here instead of awaiting is served, too.
        if (_result.GetStatus(token) == ValueTaskSourceStatus.Pending) return new ValueTask<RecordMetadata>(this, token).AsTask().GetAwaiter().GetResult();
        try
        {
            return _result.GetResult(token);
        }
        finally
        {
            // After a cancellation, the batch still has it; during one, the canceller.
            if (_isFree) sends.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<RecordMetadata>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<RecordMetadata>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);

    /// <summary>Makes it ready for another caller. The result that the last one had is no longer valid, and says so.</summary>
    internal void Reset()
    {
        _result.Reset();
        (_cancellation, _written, _failure, _isOver, _isFree) = (default, default, null, 0, false);
    }

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _isOver, 1) != 0) return;
        _result.RunContinuationsAsynchronously = true;
        _result.SetException(new TaskCanceledException(null, null, token));
    }
}

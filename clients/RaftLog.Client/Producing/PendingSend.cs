using System.Threading.Tasks.Sources;

namespace RaftLog.Client.Producing;

/// <summary>The pooled awaitable for one record's result in <see cref="Producer{TKey,TValue}"/>.</summary>
internal sealed class PendingSend(PendingSends sends) : IValueTaskSource<RecordMetadata>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<RecordMetadata> _result;
    private CancellationTokenRegistration _cancellation;
    private RecordMetadata _written;
    private RaftLogException? _failure;
    private int _isEnded;
    private bool _isReusable;

    /// <summary>The next node in the batch's list of sends, or in the list of sends to complete.</summary>
    internal PendingSend? Next { get; set; }

    /// <summary>The record's index in its batch.</summary>
    internal int Index { get; set; }

    /// <summary>True to skip the linger if this record starts a new batch.</summary>
    internal bool IsSequential { get; set; }

    /// <summary>
    /// Returns the caller's task, which may be awaited only once. Cancellation ends the wait, but not the delivery.
    /// </summary>
    internal ValueTask<RecordMetadata> WaitAsync(CancellationToken ct)
    {
        var result = new ValueTask<RecordMetadata>(this, _result.Version);
        if (ct.CanBeCanceled)
            _cancellation = ct.UnsafeRegister(static (state, token) => ((PendingSend)state!).Cancel(token), this);
        return result;
    }

    /// <summary>Releases the cancellation registration of a record that was never queued.</summary>
    internal void UnregisterCancellation() => _cancellation.Dispose();

    /// <summary>Stores a successful result. The caller resumes after the current pass of the send loop.</summary>
    internal void Written(in RecordMetadata written)
    {
        _written = written;
        sends.Add(this);
    }

    internal void Failed(RaftLogException failure)
    {
        _failure = failure;
        sends.Add(this);
    }

    /// <summary>Completes the task and runs the caller's continuation on this thread.</summary>
    public void Execute()
    {
        if (Interlocked.Exchange(ref _isEnded, 1) != 0)
            return;

        // Unregister here, not in GetResult: the task may never be awaited, and the token may live as long as the
        // application.
        _isReusable = _cancellation == default || _cancellation.Unregister();
        if (_failure is null)
            _result.SetResult(_written);
        else
            _result.SetException(_failure);
    }

    RecordMetadata IValueTaskSource<RecordMetadata>.GetResult(short token)
    {
        // Support callers that block instead of awaiting.
        if (_result.GetStatus(token) == ValueTaskSourceStatus.Pending)
            return new ValueTask<RecordMetadata>(this, token).AsTask().GetAwaiter().GetResult();
        try
        {
            return _result.GetResult(token);
        }
        finally
        {
            // Do not reuse a cancelled instance: the batch or the cancelling thread still references it.
            if (_isReusable)
                sends.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<RecordMetadata>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<RecordMetadata>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _result.OnCompleted(continuation, state, token, flags);

    /// <summary>Resets the instance for reuse. The previous caller's task becomes invalid and throws if used.</summary>
    internal void Reset()
    {
        _result.Reset();
        (_cancellation, _written, _failure, _isEnded, _isReusable) = (default, default, null, 0, false);
    }

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _isEnded, 1) != 0)
            return;
        _result.RunContinuationsAsynchronously = true;
        _result.SetException(new TaskCanceledException(null, null, token));
    }
}

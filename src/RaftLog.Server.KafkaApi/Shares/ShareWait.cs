using RaftLog.Replication.Partitions.Delivery;
using RaftLog.Replication.Time;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>
/// The long poll of one ShareFetch request. Any thread may wake it; the request continues on the thread pool.
/// </summary>
internal sealed class ShareWait(DeadlineWheel deadlines) : IShareWaiter, IPendingWork
{
    private TaskCompletionSource _woken = NewSignal();
    private volatile bool _hasEnded;
    private volatile bool _isAbandoned;

    public bool IsWaiting => !_hasEnded;

    /// <summary>True if the connection has closed.</summary>
    internal bool IsAbandoned => _isAbandoned;

    public void Wake() => Volatile.Read(ref _woken).TrySetResult();

    public void Abandon()
    {
        _isAbandoned = true;
        CompleteEarly();
    }

    public void CompleteEarly()
    {
        _hasEnded = true;
        Interlocked.MemoryBarrier();
        Wake();
    }

    /// <summary>Lets the partitions forget this waiter.</summary>
    internal void Finish() => _hasEnded = true;

    /// <summary>Forgets earlier wake-ups. Call it before trying the partitions.</summary>
    internal void Reset() => Interlocked.Exchange(ref _woken, NewSignal());

    internal async Task WaitAsync(TimeSpan timeout)
    {
        if (_hasEnded)
            return;
        var deadline = new WakeUp(this);
        deadlines.Add(deadline, timeout);
        await _woken.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        deadlines.Cancel(deadline);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed class WakeUp(ShareWait wait) : Deadline
    {
        protected override void Expired() => wait.Wake();
    }
}

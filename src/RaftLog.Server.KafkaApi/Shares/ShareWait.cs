using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Time;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>
/// The long poll of one ShareFetch request. Any thread may wake it; the request continues on the thread pool.
/// </summary>
internal sealed class ShareWait(DeadlineWheel deadlines) : IPendingWork
{
    private readonly Dictionary<TopicIdPartition, PartitionWaiter> _waiters = [];
    private TaskCompletionSource _woken = NewSignal();
    private volatile bool _hasEnded;
    private volatile bool _isAbandoned;

    internal bool IsWaiting => !_hasEnded;

    /// <summary>True if the connection has closed.</summary>
    internal bool IsAbandoned => _isAbandoned;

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

    /// <summary>Returns the waiter for a new attempt on a partition.</summary>
    internal IShareWaiter Watch(TopicIdPartition partition)
    {
        if (!_waiters.TryGetValue(partition, out var waiter))
            _waiters[partition] = waiter = new PartitionWaiter(this);
        waiter.IsWoken = false;
        return waiter;
    }

    /// <summary>True if a partition has not woken this request since its last attempt.</summary>
    internal bool IsUnchanged(TopicIdPartition partition) =>
        _waiters.GetValueOrDefault(partition) is { IsWoken: false };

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

    private void Wake() => Volatile.Read(ref _woken).TrySetResult();

    private sealed class PartitionWaiter(ShareWait wait) : IShareWaiter
    {
        private volatile bool _isWoken;

        public bool IsWaiting => wait.IsWaiting;

        internal bool IsWoken
        {
            get => _isWoken;
            set => _isWoken = value;
        }

        public void Wake()
        {
            _isWoken = true;
            Interlocked.MemoryBarrier();
            wait.Wake();
        }
    }

    private sealed class WakeUp(ShareWait wait) : Deadline
    {
        protected override void Expired() => wait.Wake();
    }
}

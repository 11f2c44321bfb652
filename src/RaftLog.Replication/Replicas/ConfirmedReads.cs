using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Tracks linearizable reads. Each read waits for the leader's read index, and then for the local commit index to reach
/// it. Used only on the pump unless noted.
/// </summary>
internal sealed class ConfirmedReads(RaftNode node, ReplicatedLog log, ReplicaPump pump)
{
    private readonly Dictionary<long, Action<Offset?>> _pending = [];
    private readonly Queue<(LogIndex Index, Action<Offset?> Reader)> _confirmed = new();

    internal bool MayQuiesce => _pending.Count == 0 && _confirmed.Count == 0;

    /// <summary>True if a lease proves that this replica leads, so that nothing has to be confirmed.</summary>
    internal bool HasLease => node.TryLeaseRead(out _);

    /// <summary>
    /// Returns a high watermark that covers every write acknowledged before this call, or null if no leader confirmed
    /// it. Works on any replica. Thread-safe.
    /// </summary>
    internal Task<Offset?> ConfirmAsync()
    {
        var completion = new TaskCompletionSource<Offset?>(TaskCreationOptions.RunContinuationsAsynchronously);
        pump.Post(() => Confirm(result => completion.TrySetResult(result)), Abandon, Abandon);
        return completion.Task;

        void Abandon() => completion.TrySetResult(null);
    }

    /// <summary>Like <c>ConfirmAsync</c>, for callers on the pump. The callback runs once, on the pump.</summary>
    internal void Confirm(Action<Offset?> waiter)
    {
        pump.CheckOnPumpThread();
        _pending.Add(node.RequestRead(), waiter);
    }

    /// <summary>Handles the read results from the Raft core.</summary>
    internal void OnReadStates(ReadOnlySpan<ReadState> states)
    {
        foreach (ref readonly var state in states)
        {
            if (!_pending.Remove(state.RequestId, out var reader))
                continue;
            if (state.Failed)
                reader(null);
            else
                _confirmed.Enqueue((state.Index, reader));
        }
    }

    internal void Complete()
    {
        for (var i = _confirmed.Count; i > 0; i--)
        {
            var (index, reader) = _confirmed.Dequeue();
            if (index <= log.CommitIndex && log.KnowsHighWatermark)
                reader(log.HighWatermark);
            else
                _confirmed.Enqueue((index, reader));
        }
    }

    internal void Fail()
    {
        foreach (var (_, reader) in _pending)
            reader(null);
        foreach (var (_, reader) in _confirmed)
            reader(null);
        _pending.Clear();
        _confirmed.Clear();
    }
}

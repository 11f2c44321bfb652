using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Tracks linearizable reads. Each read waits for the leader's read index, and then for the local commit index to reach
/// it. Used only on the pump unless noted.
/// </summary>
internal sealed class ConfirmedReads(RaftReplica replica, ReplicatedLog log)
{
    private readonly Dictionary<long, IReadWaiter> _pending = [];
    private readonly Queue<(LogIndex Index, IReadWaiter Reader)> _confirmed = new();

    /// <summary>True if no read is pending.</summary>
    internal bool MayQuiesce => _pending.Count == 0 && _confirmed.Count == 0;

    /// <summary>
    /// Returns a high watermark that covers every write acknowledged before this call, or null if no leader confirmed
    /// it. Works on any replica. Thread-safe.
    /// </summary>
    internal Task<Offset?> ConfirmAsync()
    {
        var operation = new ReadOperation(this);
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>Like <c>ConfirmAsync</c>, for callers on the pump.</summary>
    internal void Confirm(IReadWaiter waiter)
    {
        replica.CheckOnPump();
        _pending.Add(replica.Node.RequestRead(), waiter);
    }

    /// <summary>Handles the read results from the Raft core.</summary>
    internal void OnReadStates(ReadOnlySpan<ReadState> states)
    {
        foreach (ref readonly var state in states)
        {
            if (!_pending.Remove(state.RequestId, out var reader))
                continue;
            if (state.Failed)
                reader.Failed();
            else
                _confirmed.Enqueue((state.Index, reader));
        }
    }

    /// <summary>Completes the reads whose index is now committed.</summary>
    internal void Complete()
    {
        for (var i = _confirmed.Count; i > 0; i--)
        {
            var (index, reader) = _confirmed.Dequeue();
            if (index <= log.CommitIndex && log.KnowsHighWatermark)
                reader.Confirmed(log.HighWatermark);
            else
                _confirmed.Enqueue((index, reader));
        }
    }

    /// <summary>Fails all pending reads because the replica has stopped.</summary>
    internal void Fail()
    {
        foreach (var (_, reader) in _pending)
            reader.Failed();
        foreach (var (_, reader) in _confirmed)
            reader.Failed();
        _pending.Clear();
        _confirmed.Clear();
    }

    private sealed class ReadOperation(ConfirmedReads reads) : ReplicaOperation, IReadWaiter
    {
        private readonly TaskCompletionSource<Offset?> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<Offset?> Task => _completion.Task;

        internal override void Execute(RaftReplica replica) => reads.Confirm(this);

        internal override void Abandon(RaftReplica replica) => Failed();

        internal override void OnException(RaftReplica replica) => Failed();

        public void Confirmed(Offset highWatermark) => _completion.TrySetResult(highWatermark);

        public void Failed() => _completion.TrySetResult(null);
    }
}

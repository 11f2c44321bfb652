using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>Provides thread-safe access to a partition's producer state.</summary>
internal sealed class PartitionProducers(
    RaftReplica replica,
    ProducerTable producers,
    PartitionTransactions transactions,
    ReplicationServices services
)
{
    private int _count;

    /// <summary>The number of tracked producers, as of the last pump round.</summary>
    internal int Count => Volatile.Read(ref _count);

    /// <summary>Lists all producers. Runs on the pump.</summary>
    internal Task<IReadOnlyList<ProducerDescription>> DescribeAsync()
    {
        var operation = new DescribeOperation(producers);
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>Removes expired producers. Appends normally do this, so it is needed for idle partitions.</summary>
    internal void RemoveExpired()
    {
        if (Count > 0)
            replica.Post(new RemoveExpiredOperation(producers, services));
    }

    /// <summary>See <see cref="Partition.ForgetAborted"/>.</summary>
    internal void ForgetAborted(Offset before) => replica.Post(new ForgetAbortedOperation(transactions, before));

    /// <summary>Called on the pump at the end of each round.</summary>
    internal void RoundEnded() => Volatile.Write(ref _count, producers.Count);

    private sealed class RemoveExpiredOperation(ProducerTable producers, ReplicationServices services)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (services.IsClockTrusted)
                producers.RemoveExpired(replica.NowMs);
        }

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class ForgetAbortedOperation(PartitionTransactions transactions, Offset before) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => transactions.ForgetAborted(before);

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class DescribeOperation(ProducerTable producers) : ReplicaOperation, IDeferred
    {
        private readonly TaskCompletionSource<IReadOnlyList<ProducerDescription>> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        private IReadOnlyList<ProducerDescription> _found = [];

        internal Task<IReadOnlyList<ProducerDescription>> Task => _completion.Task;

        internal override void Execute(RaftReplica replica)
        {
            _found = [.. producers.Describe(replica.NowMs)];
            replica.Defer(this);
        }

        internal override void Abandon(RaftReplica replica) => replica.Defer(this);

        internal override void OnException(RaftReplica replica) => replica.Defer(this);

        public void Deliver() => _completion.TrySetResult(_found);
    }
}

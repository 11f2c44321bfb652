using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>The idempotent producers that a partition remembers, for those who ask and for those who count them. Any thread.</summary>
internal sealed class PartitionProducers(RaftReplica replica, ProducerTable producers, PartitionTransactions transactions, ReplicationServices services)
{
    private int _count;

    /// <summary>How many there are, as of the last round of the pump.</summary>
    internal int Count => Volatile.Read(ref _count);

    /// <summary>All of them, as of a moment on the pump.</summary>
    internal Task<IReadOnlyList<ProducerDescription>> DescribeAsync()
    {
        var operation = new DescribeOperation(producers);
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>Where nothing is appended, nothing else lets go of producers that are silent for too long.</summary>
    internal void ForgetExpired()
    {
        if (Count > 0) replica.Post(new ForgetOperation(producers, services));
    }

    /// <summary>See <see cref="Partition.ForgetAborted"/>.</summary>
    internal void ForgetAborted(Offset before) => replica.Post(new ForgetAbortedOperation(transactions, before));

    /// <summary>At the end of each round; pump only.</summary>
    internal void RoundEnded() => Volatile.Write(ref _count, producers.Count);

    private sealed class ForgetOperation(ProducerTable producers, ReplicationServices services) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (services.IsClockTrusted) producers.ForgetExpired(replica.NowMs);
        }

        internal override void Abandon(RaftReplica replica)
        {
        }
    }

    private sealed class ForgetAbortedOperation(PartitionTransactions transactions, Offset before) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => transactions.ForgetAborted(before);

        internal override void Abandon(RaftReplica replica)
        {
        }
    }

    private sealed class DescribeOperation(ProducerTable producers) : ReplicaOperation, IDeferred
    {
        private readonly TaskCompletionSource<IReadOnlyList<ProducerDescription>> _completion =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private IReadOnlyList<ProducerDescription> _found = [];

        internal Task<IReadOnlyList<ProducerDescription>> Task => _completion.Task;

        internal override void Execute(RaftReplica replica)
        {
            _found = [.. producers.Describe(replica.NowMs)];
            replica.Defer(this);
        }

        internal override void Abandon(RaftReplica replica) => replica.Defer(this);

        internal override void Threw(RaftReplica replica) => replica.Defer(this);

        public void Deliver() => _completion.TrySetResult(_found);
    }
}

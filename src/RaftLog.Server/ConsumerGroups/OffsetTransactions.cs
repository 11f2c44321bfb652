using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Coordinators;

namespace RaftLog.Server.ConsumerGroups;

/// <summary>
/// Keeps a producer's offsets in front of the marker of their transaction. Behind it they would stay pending for ever, or count with the next
/// transaction (KIP-890). So the first offsets wait until the transaction's coordinator says that a marker is to come, and that word holds only until
/// a marker does come.
/// </summary>
/// <remarks>
/// A partition does the same for the batches of clients. Here it has to happen before the decision, since records are replayed as they are decided.
/// Not thread-safe; the shard's drain is the only caller.
/// </remarks>
internal sealed class OffsetTransactions(CoordinatorShard shard, HostedGroups groups)
{
    private readonly Dictionary<long, Producer> _producers = [];

    /// <summary>Has offsets decided once they are verified, in the order in which their producer sent them.</summary>
    internal void Commit(TransactionalCommit commit)
    {
        var producer = ProducerOf(commit.ProducerId);
        producer.Commits.Enqueue(commit);
        Advance(producer);
    }

    /// <summary>Appends a marker. Only the partition knows whether it is a repeat, so it is replayed after its commit.</summary>
    internal void Mark(MarkerCall call)
    {
        var producer = ProducerOf(call.Marker.ProducerId);
        producer.Markers.Enqueue(call);
        if (producer.Verification is { } verification && call.MayEnd(verification.ProducerEpoch)) producer.Verification = null;
        shard.AppendMarker(call.Marker, call.Kind, outcome =>
        {
            if (outcome is { Status: ProduceStatus.Ok, IsDuplicate: false }) groups.LoadMarker(call.Marker);
            producer.Markers.Dequeue().Answer(outcome);
            Advance(producer);
        });
    }

    /// <summary>Fails all that waits here.</summary>
    internal void End(ErrorCode error)
    {
        foreach (var call in _producers.Values.SelectMany(static producer => producer.Commits.Concat<ShardCall>(producer.Markers))) call.Fail(error);
    }

    private Producer ProducerOf(long id)
    {
        if (!_producers.TryGetValue(id, out var producer)) _producers.Add(id, producer = new Producer(id));
        return producer;
    }

    private void Advance(Producer producer)
    {
        while (producer.Commits.TryPeek(out var commit))
        {
            if (producer.Verification is not { } verification || !verification.Covers(commit))
            {
                _ = VerifyAsync(producer, commit);
                return;
            }

            // Offsets behind a marker in the log must be replayed behind it, too.
            if (!verification.IsGranted || producer.Markers.Count > 0) return;
            groups.Serve(commit);
            producer.Commits.Dequeue();
        }

        if (producer is { Verification: null, Markers.Count: 0 }) _producers.Remove(producer.Id);
    }

    private async Task VerifyAsync(Producer producer, TransactionalCommit commit)
    {
        var verification = producer.Verification = new Verification(commit.TransactionalId, commit.ProducerEpoch);
        var error = await commit.VerifyAsync(shard.Partition.Name);
        shard.Post(groups, () => Verified(producer, verification, error));
    }

    private void Verified(Producer producer, Verification verification, ErrorCode error)
    {
        // A marker has overtaken the answer. The question is asked again behind it.
        if (producer.Verification != verification) return;
        if (error == ErrorCode.None)
        {
            verification.IsGranted = true;
        }
        else
        {
            producer.Verification = null;
            producer.Commits.Dequeue().Fail(error);
        }

        Advance(producer);
    }

    /// <summary>A producer with something under way here, or a marker to come.</summary>
    private sealed class Producer(long id)
    {
        internal long Id => id;

        /// <summary>Not decided yet.</summary>
        internal Queue<TransactionalCommit> Commits { get; } = new();

        /// <summary>Appended, and not replayed yet.</summary>
        internal Queue<MarkerCall> Markers { get; } = new();

        internal Verification? Verification { get; set; }
    }

    /// <summary>One question to a transaction's coordinator.</summary>
    private sealed class Verification(string transactionalId, short producerEpoch)
    {
        internal short ProducerEpoch => producerEpoch;

        internal bool IsGranted { get; set; }

        internal bool Covers(TransactionalCommit commit) => commit.ProducerEpoch == producerEpoch && commit.TransactionalId == transactionalId;
    }
}

using RaftLog.Protocol;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Ensures that a transaction's offsets are appended before its marker. Offsets appended after the marker would stay
/// pending forever, or become part of the next transaction (KIP-890). So a transaction's first offset commit waits
/// until the transaction coordinator verifies that it will send a marker. The verification is valid only until a marker
/// arrives.
/// </summary>
/// <remarks>
/// Partitions verify produced batches in the same way. Here verification must precede the decision, because records are
/// replayed as soon as they are generated. Not thread-safe; only the shard's drain loop calls it.
/// </remarks>
internal sealed class OffsetTransactions(CoordinatorShard shard, HostedGroups groups)
{
    private readonly Dictionary<long, Producer> _producers = [];

    /// <summary>Queues an offset commit until it is verified. Each producer's commits are served in order.</summary>
    internal void Commit(TransactionalCommit commit)
    {
        var producer = ProducerOf(commit.ProducerId);
        producer.Commits.Enqueue(commit);
        Advance(producer);
    }

    /// <summary>
    /// Appends a marker. Only the partition can detect a duplicate, so the marker is replayed after it commits.
    /// </summary>
    internal void AppendMarker(MarkerCall call)
    {
        var producer = ProducerOf(call.Marker.ProducerId);
        producer.Markers.Enqueue(call);
        if (producer.Verification is { } verification && call.MayEnd(verification.ProducerEpoch))
            producer.Verification = null;
        shard.AppendMarker(call.Marker, call.Kind, outcome =>
        {
            if (outcome is { Status: ProduceStatus.Ok, IsDuplicate: false })
                groups.LoadMarker(call.Marker);
            producer.Markers.Dequeue().Respond(outcome);
            Advance(producer);
        });
    }

    /// <summary>Fails all queued commits and markers.</summary>
    internal void End(ErrorCode error)
    {
        foreach (
            var call in _producers.Values.SelectMany(static producer =>
                producer.Commits.Concat<ShardCall>(producer.Markers)
            )
        )
            call.Fail(error);
    }

    private Producer ProducerOf(long id)
    {
        if (!_producers.TryGetValue(id, out var producer))
            _producers.Add(id, producer = new Producer(id));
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

            // Offsets that follow a marker in the log must also be replayed after it.
            if (!verification.IsGranted || producer.Markers.Count > 0)
                return;
            groups.Serve(commit);
            producer.Commits.Dequeue();
        }

        if (producer is { Verification: null, Markers.Count: 0 })
            _producers.Remove(producer.Id);
    }

    private async Task VerifyAsync(Producer producer, TransactionalCommit commit)
    {
        var verification = producer.Verification = new Verification(commit.TransactionalId, commit.ProducerEpoch);
        var error = await commit.VerifyAsync(shard.Partition.Name);
        shard.Post(groups, () => Verified(producer, verification, error));
    }

    private void Verified(Producer producer, Verification verification, ErrorCode error)
    {
        // A transaction marker arrived before this verification response, and made the verification invalid.
        // Verification is repeated after the marker.
        if (producer.Verification != verification)
            return;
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

    /// <summary>A producer with queued work, or with a verified transaction that awaits its marker.</summary>
    private sealed class Producer(long id)
    {
        internal long Id => id;

        /// <summary>Offset commits that have not been served yet.</summary>
        internal Queue<TransactionalCommit> Commits { get; } = new();

        /// <summary>Markers that are appended but not yet replayed.</summary>
        internal Queue<MarkerCall> Markers { get; } = new();

        internal Verification? Verification { get; set; }
    }

    /// <summary>One verification request to the transaction coordinator.</summary>
    private sealed class Verification(string transactionalId, short producerEpoch)
    {
        internal short ProducerEpoch => producerEpoch;

        internal bool IsGranted { get; set; }

        internal bool Covers(TransactionalCommit commit) =>
            commit.ProducerEpoch == producerEpoch && commit.TransactionalId == transactionalId;
    }
}

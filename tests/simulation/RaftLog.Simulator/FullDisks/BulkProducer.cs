using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Replication.Writing;

namespace RaftLog.Simulator.FullDisks;

/// <summary>Writes bursts of large batches to group 0, without waiting for each response.</summary>
internal sealed class BulkProducer(World world, DiskSwarm swarm, Clients clients)
{
    internal const int BatchBytes = 16 << 10;
    private const int BurstIntervalMs = 20;
    private const int UnansweredMax = 256;

    private readonly PayloadPool _pool = new(poisonOnReturn: true);
    private (Node? Node, int Incarnation) _connection;
    private int _unanswered;
    private int _batches;

    internal bool IsStopped { get; set; }

    /// <summary>The time of the last acknowledgement, or of the start.</summary>
    internal long AcknowledgedAt { get; private set; } = world.Now;

    internal void Run()
    {
        if (IsStopped)
            return;
        world.At(World.Ms(BurstIntervalMs), Run, counts: false);
        if (clients.Leader(0) is not { } leader)
            return;
        if (_connection != (leader, leader.Incarnation))
            (_connection, _unanswered) = ((leader, leader.Incarnation), 0);
        for (var i = 0; i < swarm.BatchesPerBurst && _unanswered < UnansweredMax; i++, _unanswered++)
            world.At(leader, 0, () => Produce(leader));
    }

    private void Produce(Node leader)
    {
        var value = new byte[BatchBytes];
        BinaryPrimitives.WriteInt32LittleEndian(value, _batches++);
        var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(Clients.FirstTimestampMs, default, value);
        var batch = new ProducedBatch
        {
            Payload = builder.ToPayload(_pool),
            RecordSpan = 1,
            ProducerId = -1,
            ProducerEpoch = -1,
            BaseSequence = -1,
        };
        var observer = new Observer(this, leader, Clients.CrcOf(batch.Payload.Span));
        leader.Partitions[0].Produce(batch, swarm.AcksAll ? AckLevel.Quorum : AckLevel.Leader, observer, 0);
    }

    private void Answered(Node leader, uint crc, in ProduceOutcome outcome)
    {
        _unanswered = Math.Max(0, _unanswered - 1);
        if (outcome.Status != ProduceStatus.Ok || leader.IsDying)
            return;
        AcknowledgedAt = world.Now;
        if (swarm.AcksAll)
            clients.RequireCommitted(0, outcome.BaseOffset, crc);
    }

    private sealed class Observer(BulkProducer producer, Node leader, uint crc) : IProduceObserver
    {
        public void Produced(int slot, in ProduceOutcome outcome) => producer.Answered(leader, crc, outcome);

        public bool IsAwaited(int slot) => !producer.IsStopped;

        public void Paused(int slot, bool isPaused)
        {
            // The producer limits its own unanswered batches.
        }
    }
}

using System.Buffers.Binary;
using RaftLog.Coordination.Transactions;
using RaftLog.Records;
using RaftLog.Replication.Writing;

namespace RaftLog.Simulator.Transactions;

/// <summary>A transactional batch with one record, whose value is the transaction's number.</summary>
internal sealed record TransactionalBatch(int Transaction, int Group, ProducerIdentity Producer, int Sequence, byte Key)
{
    internal ProducedBatch Build(PayloadPool pool, ITransactionVerifier verifier)
    {
        var options = new RecordBatchOptions
        {
            ProducerId = Producer.Id,
            ProducerEpoch = Producer.Epoch,
            BaseSequence = Sequence,
            IsTransactional = true,
        };
        byte[] key = [(byte)'t', (byte)('0' + Key)];
        var value = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(value, Transaction);
        return new ProducedBatch
        {
            Payload = new RecordBatchBuilder(options)
                .Append(Clients.FirstTimestampMs + Transaction, key, value)
                .ToPayload(pool),
            RecordSpan = 1,
            ProducerId = Producer.Id,
            ProducerEpoch = Producer.Epoch,
            BaseSequence = Sequence,
            IsTransactional = true,
            Verifier = verifier,
        };
    }

    internal static (int Transaction, byte Key) Read(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordBatchReader(batch, batch.Length);
        var records = reader.Records;
        Invariant.Check(records.MoveNext());
        return (
            BinaryPrimitives.ReadInt32LittleEndian(records.Current.Value.Span),
            (byte)(records.Current.Key.Span[1] - '0')
        );
    }
}

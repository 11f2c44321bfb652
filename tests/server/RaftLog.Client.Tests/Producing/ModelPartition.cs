using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Producing;

/// <summary>
/// Models a partition's idempotent producer checks (KIP-98). Its log holds each record's integer value.
/// </summary>
internal sealed class ModelPartition
{
    private const int RememberedMax = 5;
    private readonly Dictionary<long, Producer> _producers = [];

    internal List<int> Log { get; } = [];

    /// <summary>Appends a batch as a leader would, but rejects records with negative values.</summary>
    internal (ErrorCode Code, long BaseOffset) Append(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordBatchReader(batch, int.MaxValue);
        Assert.True(RecordBatch.HasValidCrc(batch));
        var header = reader.Header;
        var values = new List<int>();
        var records = new RecordEnumerator(reader.Block, header.RecordsCount);
        while (records.MoveNext())
            values.Add(BitConverter.ToInt32(records.Current.Value.Span));
        if (values.Exists(static v => v < 0))
            return (ErrorCode.InvalidRecord, -1);

        if (_producers.TryGetValue(header.ProducerId, out var known))
        {
            if (header.ProducerEpoch < known.Epoch)
                return (ErrorCode.InvalidProducerEpoch, -1);
            if (header.ProducerEpoch > known.Epoch)
            {
                if (header.BaseSequence != 0)
                    return (ErrorCode.OutOfOrderSequenceNumber, -1);
                known = null;
            }
            else
            {
                foreach (var (sequence, count, offset) in known.Remembered)
                {
                    if (sequence == header.BaseSequence && count == values.Count)
                        return (ErrorCode.None, offset);
                }

                if (header.BaseSequence != known.Next)
                    return (ErrorCode.OutOfOrderSequenceNumber, -1);
            }
        }

        if (known is null)
            _producers[header.ProducerId] = known = new Producer(header.ProducerEpoch);
        known.Next = header.BaseSequence + values.Count;
        known.Remembered.Enqueue((header.BaseSequence, values.Count, Log.Count));
        if (known.Remembered.Count > RememberedMax)
            known.Remembered.Dequeue();
        Log.AddRange(values);
        return (ErrorCode.None, Log.Count - values.Count);
    }

    private sealed class Producer(short epoch)
    {
        internal short Epoch => epoch;

        internal int Next { get; set; }

        internal Queue<(int Sequence, int Count, long Offset)> Remembered { get; } = new();
    }
}

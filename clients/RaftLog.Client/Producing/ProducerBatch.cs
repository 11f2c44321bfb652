using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>
/// Records for one partition that are sequenced, sent and acknowledged together. Owned by a
/// <see cref="PartitionBatchQueue"/>, whose lock guards everything except the bytes. The bytes belong to the thread
/// that closes the batch, and then to the sender.
/// </summary>
internal sealed class ProducerBatch
{
    private readonly TopicPartition _partition;
    private readonly int _first;

    /// <summary>
    /// The index at which each run of records with the same flush scope begins. The halves of a split batch share the
    /// list.
    /// </summary>
    private readonly List<(int Index, FlushScope? Scope)> _runs;
    private RecordBatchBuilder? _records;
    private Payload? _bytes;
    private bool _isSplit;
    private volatile bool _isSealed;

    /// <summary>Creates an empty batch. Call <c>Open</c> before use.</summary>
    internal ProducerBatch(TopicPartition partition)
        : this(partition, new BatchCompletion(partition), first: 0, runs: []) { }

    private ProducerBatch(
        TopicPartition partition,
        BatchCompletion completion,
        int first,
        List<(int Index, FlushScope? Scope)> runs
    ) => (_partition, Results, _first, _runs) = (partition, completion, first, runs);

    internal BatchCompletion Results { get; private set; }

    /// <summary>The time at which the batch was opened, as a timestamp of the client's clock.</summary>
    internal long OpenedAt { get; private set; }

    internal int Count { get; private set; }

    /// <summary>The bytes reserved from the memory budget.</summary>
    internal long ChargedBytes { get; private set; }

    /// <summary>True if the batch skips the linger, after a flush or for a lone send.</summary>
    internal bool IsUrgent { get; set; }

    /// <summary>The producer id, epoch and base sequence; null until assigned.</summary>
    internal BatchSequence? Sequence { get; set; }

    /// <summary>True if an attempt ended with an unknown outcome.</summary>
    internal bool MayBeWritten { get; set; }

    /// <summary>
    /// True if this batch was split from a batch that may already have been written. The broker would not recognize
    /// this smaller batch as a duplicate.
    /// </summary>
    internal bool IsSplitWithUnknownOutcome { get; set; }

    /// <summary>The number of later batches that were acknowledged before this batch.</summary>
    internal int LaterBatchesWritten { get; set; }

    /// <summary>
    /// True once the records' results are reported. The batch then matters only for later sequence numbers.
    /// </summary>
    internal bool IsCompleted { get; private set; }

    internal bool IsSealed => _isSealed;

    internal int SealedBytes => _bytes!.Length; // _bytes is not null once the batch is sealed.

    internal ReadOnlyMemory<byte> Memory => _bytes!.Memory; // _bytes is not null once the batch is sealed.

    /// <summary>The uncompressed size. Valid only while the batch is open.</summary>
    internal int OpenBytes => _records!.UncompressedBytes;

    /// <summary>Initializes a new or reused batch.</summary>
    internal void Open(RecordBatchBuilder records, long openedAt)
    {
        (_records, OpenedAt, _isSealed) = (records, openedAt, false);
        (Count, ChargedBytes, LaterBatchesWritten, Sequence) = (0, 0, 0, null);
        IsUrgent = MayBeWritten = IsCompleted = false;
        _runs.Clear();
    }

    /// <summary>Adds a record and returns its index.</summary>
    internal int Append(
        SerializedRecord record,
        long timestampMs,
        ReadOnlySpan<RecordHeader> headers,
        int chargedBytes,
        PendingSend? send
    )
    {
        _records!.Append(timestampMs, record.Key, record.Value, headers); // _records is not null: the batch is open.
        ChargedBytes += chargedBytes;
        if (Count == 0 || _runs[^1].Scope != record.Scope)
            _runs.Add((Count, record.Scope));
        if (send is null)
        {
            Results.PreventReuse();
        }
        else
        {
            send.Index = Count;
            Results.Add(send);
        }

        return Count++;
    }

    /// <summary>
    /// Counts, per flush scope, the records whose failures a flush must report. A scope may occur several times in the
    /// result.
    /// </summary>
    internal IEnumerable<(FlushScope Scope, int Records)> CountByScope()
    {
        for (var i = 0; i < _runs.Count; i++)
        {
            var end = Math.Min(i + 1 < _runs.Count ? _runs[i + 1].Index : int.MaxValue, _first + Count);
            var records = end - Math.Max(_runs[i].Index, _first);
            if (records > 0 && _runs[i].Scope is { } scope)
                yield return (scope, records);
        }
    }

    /// <summary>
    /// Compresses the records. Called only by the thread that closed the batch. An unsealed batch is never sent.
    /// </summary>
    /// <returns>The builder, for reuse.</returns>
    internal RecordBatchBuilder Seal(PayloadPool pool)
    {
        var records = _records!; // _records is not null: the batch is still open.
        _records = null;
        _bytes = records.ToPayload(pool);
        _isSealed = true;
        return records;
    }

    /// <summary>Writes the producer id, epoch and base sequence into the batch header.</summary>
    internal void WriteSequence()
    {
        var sequence = Sequence!.Value; // Sequence is not null: TryTake has assigned it.
        RecordBatch.StampProducer(_bytes!.Span, sequence.ProducerId, sequence.Epoch, sequence.Sequence);
    }

    /// <summary>
    /// Splits the batch in two, keeping the sequence numbers. The second half holds the memory reservation of both.
    /// </summary>
    internal (ProducerBatch First, ProducerBatch Second) Split(RecordBatchOptions options, PayloadPool pool)
    {
        var half = Count / 2;
        // _bytes is not null once the batch is sealed.
        using var reader = new RecordBatchReader(_bytes!.Span, int.MaxValue);
        var baseTimestamp = reader.Header.BaseTimestamp;
        var records = new RecordEnumerator(reader.Block, Count);
        var first = Take(ref records, half, 0, baseTimestamp, options, pool);
        var second = Take(ref records, Count - half, half, baseTimestamp, options, pool);
        Invariant.Check(reader.Fault == RecordFault.None && records.Fault == RecordFault.None);
        second.ChargedBytes = ChargedBytes;
        return (first, second);
    }

    /// <summary>Reports the records' offsets.</summary>
    /// <returns>True if the batch is no longer referenced and can be reused.</returns>
    internal bool ReportWritten(long baseOffset)
    {
        if (IsCompleted)
            return false;
        IsCompleted = true;
        Results.Written(_first, Count, baseOffset);
        if (_isSplit)
            return false;
        if (!Results.TryReset())
            Results = new BatchCompletion(_partition);
        return true;
    }

    internal void ReportFailed(RaftLogException failure)
    {
        if (IsCompleted)
            return;
        IsCompleted = true;
        Results.Failed(_first, Count, failure);
    }

    /// <summary>Releases the buffer and the memory reservation. The batch must not be sent again.</summary>
    internal void Release(MemoryBudget budget)
    {
        ReleaseBytes();
        ReleaseReservation(budget);
    }

    /// <summary>Releases only the memory reservation. Idempotent.</summary>
    internal void ReleaseReservation(MemoryBudget budget)
    {
        budget.Return(ChargedBytes);
        ChargedBytes = 0;
    }

    /// <summary>Releases only the buffer, for example after the halves have taken over the reservation.</summary>
    internal void ReleaseBytes()
    {
        _bytes?.Release();
        _bytes = null;
    }

    private ProducerBatch Take(
        ref RecordEnumerator records,
        int count,
        int from,
        long baseTimestamp,
        RecordBatchOptions options,
        PayloadPool pool
    )
    {
        var builder = new RecordBatchBuilder(options);
        for (var i = 0; i < count && records.MoveNext(); i++)
            builder.AppendCopy(records.Current, i, baseTimestamp + records.Current.TimestampDelta);
        return new ProducerBatch(_partition, Results, _first + from, _runs)
        {
            OpenedAt = OpenedAt,
            Count = count,
            IsCompleted = IsCompleted,
            MayBeWritten = MayBeWritten,
            IsSplitWithUnknownOutcome = MayBeWritten,
            Sequence = Sequence?.Plus(from),
            _bytes = builder.ToPayload(pool),
            _isSealed = true,
            _isSplit = true,
        };
    }
}

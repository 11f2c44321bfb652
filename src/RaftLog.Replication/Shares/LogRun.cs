using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Shares;

/// <summary>Consecutive offsets of the log that a share group treats alike.</summary>
/// <param name="End">The exclusive end. A run starts at the end of the run before it.</param>
/// <param name="Batch">
/// The batch with the records. Empty for markers, aborted records and offsets without a record.
/// </param>
/// <param name="DueMs">The scheduled delivery time in Unix ms, or 0.</param>
internal readonly record struct LogRun(Offset End, ReadOnlyMemory<byte> Batch = default, long DueMs = 0)
{
    /// <summary>The batch's largest timestamp, or -1.</summary>
    internal long TimestampMs =>
        Batch.Length < RecordBatchHeader.Bytes ? -1 : new RecordBatchHeader(Batch.Span).MaxTimestamp;

    /// <summary>
    /// True if compaction has removed some of the batch's records, so that a scan must decode the rest.
    /// </summary>
    internal static bool HasGaps(ReadOnlyMemory<byte> batch)
    {
        var header = new RecordBatchHeader(batch.Span);
        return header.RecordsCount > 0 && header.RecordsCount <= header.LastOffset - header.BaseOffset;
    }

    /// <summary>Divides all offsets up to the end of the last batch into runs.</summary>
    internal static List<LogRun> Scan(
        IReadOnlyList<ReadOnlyMemory<byte>> batches,
        AbortedTransactions aborted,
        bool readsDueTimes,
        Func<ReadOnlyMemory<byte>, DecodedBatch?> findDecoded
    )
    {
        List<LogRun> runs = [];
        foreach (var batch in batches)
        {
            var header = new RecordBatchHeader(batch.Span);
            var isAborted = header.IsTransactional && aborted.Contains(header.ProducerId, header.BaseOffset);
            Append(runs, new(header.BaseOffset));
            if (header.IsControl || header.RecordsCount == 0 || isAborted)
                Append(runs, new(header.LastOffset + 1));
            else if (readsDueTimes || HasGaps(batch))
                ScanRecords(runs, batch, findDecoded(batch), readsDueTimes);
            else
                Append(runs, new(header.LastOffset + 1, batch));
        }

        return runs;
    }

    /// <summary>Returns the parts of some ranges, which are in offset order, that have no deliverable record.</summary>
    internal static List<ShareRange> GapsIn(IEnumerable<ShareRange> ranges, List<LogRun> runs)
    {
        List<ShareRange> gaps = [];
        var index = 0;
        foreach (var range in ranges)
        {
            for (var first = range.First; first < range.End && first < runs[^1].End; first = runs[index].End)
            {
                while (runs[index].End <= first)
                    index++;
                if (runs[index].Batch.IsEmpty)
                    gaps.Add(range.Clip(first, runs[index].End));
            }
        }

        return gaps;
    }

    private static void ScanRecords(
        List<LogRun> runs,
        ReadOnlyMemory<byte> batch,
        DecodedBatch? decoded,
        bool readsDueTimes
    )
    {
        using var reader = new RecordBatchReader(
            decoded is null ? batch.Span : decoded.Uncompressed,
            RecordBatch.DecompressedBytesMax
        );
        var records = reader.Records;
        while (records.MoveNext())
        {
            var offset = reader.Header.BaseOffset + records.Current.OffsetDelta;
            var dueMs = readsDueTimes && DeliverAtHeader.TryRead(records.Current, out var scheduled) ? scheduled : 0;
            Append(runs, new(offset));
            Append(runs, new(offset + 1, batch, dueMs));
        }

        // Records that the broker cannot decode are delivered, and never mistaken for a gap.
        var isDecoded = reader.Fault == RecordFault.None && records.Fault == RecordFault.None;
        Append(runs, new(reader.Header.LastOffset + 1, isDecoded ? default : batch));
    }

    private static void Append(List<LogRun> runs, LogRun run)
    {
        if (runs is [.., var last] && last.End >= run.End)
            return;
        if (runs.Count > 0 && runs[^1] with { End = run.End } == run)
            runs[^1] = run;
        else
            runs.Add(run);
    }
}

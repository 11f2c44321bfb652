using System.Buffers;
using RaftLog.Records;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>The whole, intact batches of one partition in a fetch response. Valid while the response is.</summary>
/// <remarks>
/// The source has validated the records, and its compaction leaves batches that no producer may send. So only the
/// framing, the CRC, the offsets and the size are checked.
/// </remarks>
internal sealed class FetchedRange
{
    private const int MagicAt = 16;

    private FetchedRange(Offset end) => End = end;

    /// <summary>The batches that have records.</summary>
    internal List<ReadOnlyMemory<byte>> Batches { get; } = [];

    /// <summary>The end of the last batch, even if that batch is empty.</summary>
    internal Offset End { get; private set; }

    /// <summary>The source's leader epoch of the last batch; null without a batch.</summary>
    internal int? Epoch { get; private set; }

    /// <summary>True if compaction has removed whole batches.</summary>
    internal bool HasGaps { get; private set; }

    /// <summary>True if compaction has removed any record.</summary>
    internal bool IsCompacted { get; private set; }

    /// <summary>The reason that the batch after <see cref="End"/> cannot be copied; otherwise null.</summary>
    internal MirrorProblem? Problem { get; private set; }

    /// <summary>True if the batch after <see cref="End"/> overlaps the copied records, so the logs differ.</summary>
    internal bool Overlaps { get; private set; }

    /// <param name="records">The partition's records. The last batch may be cut off.</param>
    /// <param name="logEnd">The end of the copy.</param>
    /// <param name="from">The fetch offset. It exceeds the end of the copy if the source has trimmed further.</param>
    /// <param name="batchBytesMax">The largest batch that may be appended.</param>
    internal static FetchedRange Read(ReadOnlyMemory<byte> records, Offset logEnd, Offset from, int batchBytesMax)
    {
        var range = new FetchedRange(logEnd);
        OperationStatus status;
        while ((status = RecordBatch.ReadFrame(records.Span, out var length)) == OperationStatus.Done)
        {
            if (!range.TryAdd(records[..length], Offset.Max(range.End, from), batchBytesMax))
                return range;
            records = records[length..];
        }

        if (status == OperationStatus.InvalidData)
            range.Problem =
                records.Span[MagicAt] < RecordBatchHeader.CurrentMagic
                    ? Problems.OldFormat
                    : Problems.Corrupt(Offset.Max(range.End, from));
        return range;
    }

    private bool TryAdd(ReadOnlyMemory<byte> batch, Offset expected, int batchBytesMax)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (
            !RecordBatch.HasValidCrc(batch.Span)
            || header.LastOffsetDelta < 0
            || header.RecordsCount < 0
            || header.LastOffset < header.BaseOffset
        )
            Problem = Problems.Corrupt(expected);
        else if (batch.Length > batchBytesMax)
            Problem = Problems.TooLarge(header.BaseOffset, batch.Length, batchBytesMax);
        else if (header.LastOffset < expected)
            return true;
        else if (RecordBatch.MeasureRecords(batch.Span) is null)
            Problem = Problems.DecompressedTooLarge(header.BaseOffset);
        Overlaps = Problem is null && header.RecordsCount > 0 && header.BaseOffset < End;
        if (Problem is not null || Overlaps)
            return false;
        HasGaps |= header.BaseOffset > expected || header.RecordsCount == 0;
        IsCompacted |= HasGaps || header.RecordsCount <= header.LastOffsetDelta;
        if (header.RecordsCount > 0)
            Batches.Add(batch);
        (End, Epoch) = (header.LastOffset + 1, header.PartitionLeaderEpoch);
        return true;
    }
}

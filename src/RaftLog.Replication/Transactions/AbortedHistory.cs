using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Replication.Transactions;

/// <summary>
/// The newest aborted transactions whose records a log may still hold, in the order of their markers (KP-54).
/// <c>AbortedScan</c> finds the older ones.
/// </summary>
/// <remarks>
/// Immutable, so that a reader can filter its batches with the history taken before the read, despite concurrent trims
/// or compaction. Successive versions share one array, so only the newest version may be added to.
/// </remarks>
internal sealed class AbortedHistory
{
    private const int RowBytes = 4 * sizeof(long);

    private readonly Row[] _rows;
    private readonly int _start;

    private AbortedHistory(Row[] rows, int start, int count, Offset completeFrom) =>
        (_rows, _start, Count, CompleteFrom) = (rows, start, count, completeFrom);

    internal static AbortedHistory Empty { get; } = new([], 0, 0, Offset.Zero);

    internal int Count { get; }

    /// <summary>
    /// Transactions that end before this offset were evicted, though their records may still be read. Zero if no
    /// transaction was evicted.
    /// </summary>
    internal Offset CompleteFrom { get; }

    /// <summary>The number of bytes that <see cref="WriteTo"/> writes.</summary>
    internal long SnapshotBytes => (long)Count * RowBytes;

    private ReadOnlySpan<Row> Rows => _rows.AsSpan(_start, Count);

    /// <param name="aborted">Must end after every transaction in the history.</param>
    /// <param name="stableAfter">No transaction that ends later begins before this offset.</param>
    internal AbortedHistory Add(in AbortedTransaction aborted, Offset stableAfter)
    {
        var (rows, start) = _start + Count < _rows.Length ? (_rows, _start) : (CopyWithRoom(Rows), 0);
        rows[start + Count] = new Row(aborted, stableAfter);
        return new AbortedHistory(rows, start, Count + 1, CompleteFrom);
    }

    /// <summary>Creates a history of only these transactions, for a single read.</summary>
    internal static AbortedHistory Of(IEnumerable<AbortedTransaction> transactions)
    {
        Row[] rows =
        [
            .. transactions
                .OrderBy(static each => each.LastOffset.Value)
                .Select(static each => new Row(each, Offset.Zero)),
        ];
        return new AbortedHistory(rows, 0, rows.Length, Offset.Zero);
    }

    /// <summary>
    /// Drops the transactions that end before <paramref name="offset"/>, below which no aborted record is readable.
    /// </summary>
    internal AbortedHistory From(Offset offset) => Cut(offset, CompleteFrom > offset ? CompleteFrom : Offset.Zero);

    /// <summary>
    /// Evicts the transactions that end before <paramref name="offset"/>, although their records stay readable.
    /// </summary>
    internal AbortedHistory EvictBefore(Offset offset) => Cut(offset, Offset.Max(CompleteFrom, offset));

    /// <summary>Evicts all but the newest <paramref name="countMax"/>.</summary>
    internal AbortedHistory KeepNewest(int countMax) =>
        Count <= countMax ? this : EvictBefore(Rows[Count - countMax - 1].Aborted.LastOffset + 1);

    /// <summary>
    /// Returns the transactions that overlap the offsets <paramref name="from"/> (inclusive, at least
    /// <see cref="CompleteFrom"/>) to <paramref name="end"/> (exclusive).
    /// </summary>
    internal AbortedTransactions Between(Offset from, Offset end)
    {
        Invariant.Check(from >= CompleteFrom);
        List<AbortedTransaction>? found = null;
        foreach (ref readonly var row in Rows[CountEndingBefore(from)..])
        {
            if (row.Aborted.FirstOffset < end)
                (found ??= []).Add(row.Aborted);
            if (row.StableAfter >= end)
                break;
        }

        return found is null ? AbortedTransactions.None : new AbortedTransactions(found);
    }

    /// <summary>
    /// Writes each transaction as <c>i64 producer id, i64 first offset, i64 last offset, i64 stable after</c>,
    /// little-endian.
    /// </summary>
    internal void WriteTo(IBufferWriter<byte> output)
    {
        foreach (ref readonly var row in Rows)
        {
            var span = output.GetSpan(RowBytes);
            BinaryPrimitives.WriteInt64LittleEndian(span, row.Aborted.ProducerId);
            BinaryPrimitives.WriteInt64LittleEndian(span[8..], row.Aborted.FirstOffset.Value);
            BinaryPrimitives.WriteInt64LittleEndian(span[16..], row.Aborted.LastOffset.Value);
            BinaryPrimitives.WriteInt64LittleEndian(span[24..], row.StableAfter.Value);
            output.Advance(RowBytes);
        }
    }

    /// <exception cref="InvalidDataException">The bytes are not what <see cref="WriteTo"/> writes.</exception>
    internal static AbortedHistory Read(ReadOnlySpan<byte> input)
    {
        if (input.Length % RowBytes != 0)
            throw new InvalidDataException("The aborted transactions of the snapshot cannot be read.");
        var rows = new Row[input.Length / RowBytes];
        for (var i = 0; i < rows.Length; i++, input = input[RowBytes..])
            rows[i] = new Row(
                new AbortedTransaction(
                    BinaryPrimitives.ReadInt64LittleEndian(input),
                    OffsetAt(input, 8),
                    OffsetAt(input, 16)
                ),
                OffsetAt(input, 24)
            );
        return new AbortedHistory(rows, 0, rows.Length, Offset.Zero);
    }

    private static Offset OffsetAt(ReadOnlySpan<byte> row, int position) =>
        new(BinaryPrimitives.ReadInt64LittleEndian(row[position..]));

    private static Row[] CopyWithRoom(ReadOnlySpan<Row> rows)
    {
        var copy = new Row[rows.Length + (rows.Length / 2) + 4];
        rows.CopyTo(copy);
        return copy;
    }

    private AbortedHistory Cut(Offset offset, Offset completeFrom)
    {
        if (completeFrom == CompleteFrom && (Count == 0 || Rows[0].Aborted.LastOffset >= offset))
            return this;
        var gone = CountEndingBefore(offset);
        var left = Count - gone;
        return left < _rows.Length / 4
            ? new AbortedHistory(CopyWithRoom(Rows[gone..]), 0, left, completeFrom)
            : new AbortedHistory(_rows, _start + gone, left, completeFrom);
    }

    private int CountEndingBefore(Offset offset)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (Rows[middle].Aborted.LastOffset < offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private readonly record struct Row(AbortedTransaction Aborted, Offset StableAfter);
}

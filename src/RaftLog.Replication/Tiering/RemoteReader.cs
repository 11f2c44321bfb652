using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>Reads the objects of one catalog by offset, index and timestamp, through the cache.</summary>
/// <remarks>Every method throws <see cref="ObjectStoreException"/> if the store fails or an object is bad.</remarks>
internal sealed class RemoteReader(RemoteStorage storage, RaftGroupId group, RemoteCatalog catalog)
{
    private const int ReadAheadBlocks = 12;

    private readonly RemoteObjects _objects = new(storage, group, usesCache: true);

    /// <summary>Leases the next batches of one block, and passes over gaps; null if none fits.</summary>
    internal async Task<(BatchLease? Batches, AbortedHistory Aborted)> ReadAsync(
        Offset from,
        Offset end,
        int bytesMax,
        bool atLeastOne
    )
    {
        storage.Cache.AdvanceTo(group, from);
        var read = await ReadBlockAsync(from, end, bytesMax, atLeastOne);

        // librdkafka fails after about ten consecutive responses that have only an empty batch.
        while (read.Batches is { } gap && IsGap(gap) && gap.EndOffset < Offset.Min(end, catalog.End.Offset))
        {
            try
            {
                if (await ReadBlockAsync(gap.EndOffset, end, bytesMax, atLeastOne) is not { Batches: not null } next)
                    break;
                gap.Dispose();
                read = next;
            }
            catch (ObjectStoreException)
            {
                // The consumer's next fetch reports the failure, at the offset that has it.
                break;
            }
        }

        return read;

        static bool IsGap(BatchLease batches) => new RecordBatchHeader(batches.Batches[0].Span).RecordsCount == 0;
    }

    /// <summary>Reads the first entries of an index range, for a repair; null if no object has them.</summary>
    internal async Task<EntryBlock?> ReadEntriesAsync(LogIndex from, LogIndex end)
    {
        if (await _objects.FindBlockAsync(catalog, boundary => boundary.Index > from) is not var (row, _, block))
            return null;
        var payload = await _objects.ReadBlockAsync(row, block);
        var entries = EntryBlock.TryDecode(payload.Span);
        payload.Release();
        return entries?.Slice(from, end);
    }

    /// <summary>Finds the first record at or after a timestamp, in the objects that overlap an offset range.</summary>
    internal async Task<FoundRecord?> FindFirstAsync(long timestampMs, Offset start, Offset end)
    {
        await foreach (
            var row in _objects.WalkAsync(catalog.Rows, row =>
                row.Overlaps(start, end) && row.MaxTimestampMs >= timestampMs
            )
        )
        {
            foreach (var block in (await _objects.ReadFooterAsync(row)).Blocks)
            {
                if (
                    block.End.Offset > start
                    && block.MaxTimestampMs >= timestampMs
                    && await SearchAsync(row, block, start, timestampMs) is { } found
                )
                    return found;
            }
        }

        return null;
    }

    /// <summary>
    /// Finds the first record with the largest timestamp, if that is at least <paramref name="atLeastMs"/>.
    /// </summary>
    internal async Task<FoundRecord?> FindMaxAsync(long atLeastMs, Offset start, Offset end)
    {
        FoundRecord? best = null;
        await VisitAsync(catalog.Rows);
        return best;

        // An indexed maximum is only an upper bound, because its record may have been trimmed.
        bool MayWin(long timestampMs, Offset offset) =>
            best is { } known
                ? timestampMs > known.TimestampMs || (timestampMs == known.TimestampMs && offset <= known.Offset)
                : timestampMs >= atLeastMs;

        async Task VisitAsync(IEnumerable<RemoteObject> rows)
        {
            foreach (var row in rows.OrderByDescending(static row => row.MaxTimestampMs))
            {
                if (row.Overlaps(start, end) && MayWin(row.MaxTimestampMs, row.Start.Offset))
                    await (row.IsPage ? VisitAsync(await _objects.ReadPageAsync(row)) : VisitBlocksAsync(row));
            }
        }

        async Task VisitBlocksAsync(RemoteObject row)
        {
            var blocks = (await _objects.ReadFooterAsync(row)).Blocks.Where(block => block.End.Offset > start);
            foreach (var block in blocks.OrderByDescending(static block => block.MaxTimestampMs))
            {
                if (
                    MayWin(block.MaxTimestampMs, block.End.Offset)
                    && await SearchAsync(row, block, start, timestampMs: null) is { } found
                    && MayWin(found.TimestampMs, found.Offset)
                )
                    best = found;
            }
        }
    }

    private async Task<(BatchLease? Batches, AbortedHistory Aborted)> ReadBlockAsync(
        Offset from,
        Offset end,
        int bytesMax,
        bool atLeastOne
    )
    {
        var (row, footer, block) = await _objects.FindBlockAsync(catalog, boundary => boundary.Offset > from)
            ?? throw new ObjectStoreException(
                $"Offset {from} is neither on this broker nor in its catalog of objects."
            );
        var payload = await _objects.ReadBlockAsync(row, block, from);
        var batches = new BatchLease();
        var status = EncodedEntries.ReadBatches(payload, from, end, bytesMax, atLeastOne, batches);
        payload.Release();
        if (status != LogReadStatus.Hit)
            return (null, footer.History);

        // Read ahead only for a reader that got to the block's end, and not for one that looks at a few records.
        if (batches.EndOffset >= block.End.Offset || batches.TotalBytes > block.Bytes / 2)
            _ = ReadAheadAsync(block.End.Offset);
        return (batches, footer.History);
    }

    /// <summary>
    /// Finds a block's first record at or after a timestamp, or without one, the record with the largest.
    /// </summary>
    private async Task<FoundRecord?> SearchAsync(
        RemoteObject row,
        ObjectFooter.Block block,
        Offset start,
        long? timestampMs
    )
    {
        var payload = await _objects.ReadBlockAsync(row, block);
        FoundRecord? best = null;
        foreach (var (entry, batch) in EncodedEntries.Read(payload.Memory))
        {
            if (
                entry.Kind != EntryKind.Data
                || entry.EndOffset <= start
                || new RecordBatchHeader(batch.Span).MaxTimestamp < (timestampMs ?? best?.TimestampMs)
            )
                continue;
            var fault = timestampMs is { } wantedMs
                ? RecordSearch.FindFirstAtOrAfter(
                    batch.Span,
                    wantedMs,
                    start,
                    RecordBatch.DecompressedBytesMax,
                    out var found
                )
                : RecordSearch.FindMaxTimestamp(batch.Span, start, RecordBatch.DecompressedBytesMax, out found);
            if (fault != RecordFault.None || found is null || found.Value.TimestampMs <= best?.TimestampMs)
                continue;
            best = found;
            if (timestampMs is not null)
                break;
        }

        payload.Release();
        return best;
    }

    private async Task ReadAheadAsync(Offset from)
    {
        var remaining = ReadAheadBlocks;
        try
        {
            await foreach (var row in _objects.WalkAsync(catalog.Rows, row => row.Overlaps(from, catalog.LocalStart)))
            {
                foreach (var block in (await _objects.ReadFooterAsync(row)).Blocks)
                {
                    if (block.End.Offset <= from)
                        continue;
                    if (!_objects.TryReadAhead(row, block, from) || --remaining == 0)
                        return;
                    from = block.End.Offset;
                }
            }
        }
        catch (ObjectStoreException)
        {
            // The read that needs this object reports the failure.
        }
    }
}

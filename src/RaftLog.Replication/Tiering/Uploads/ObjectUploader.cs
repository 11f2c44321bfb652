using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Storage.Log;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Writes a leader's data objects and commits them to the catalog: new entries, merges of small objects, compacted
/// ranges, and replacements for missing objects. Every object is copied from the local log.
/// </summary>
internal sealed class ObjectUploader(LeaderTerm leader, CatalogEditor editor)
{
    internal const string UploadsVanish =
        "The object store accepts uploads, but does not return them. Check the bucket's lifecycle rules.";

    /// <summary>This many small objects at the tiered end are merged into the next upload.</summary>
    private const int MergedObjects = 8;

    /// <summary>An object is small below the full size divided by this number.</summary>
    private const int SmallParts = 16;

    /// <summary>
    /// Retention deletes whole objects, so a merge spans at most the retention time divided by this number.
    /// </summary>
    private const int RetentionParts = 8;

    private (Offset End, Offset Horizon, LogIndex Next)? _cleaning;

    /// <summary>
    /// The offsets up to which the local log was compacted, and free of tombstones, when the cycle began.
    /// </summary>
    internal (Offset End, Offset Horizon) Cleaned { get; set; }

    /// <summary>True while only some of the objects have been replaced after a compaction.</summary>
    internal bool IsCleaning => _cleaning is not null;

    /// <summary>
    /// Uploads one object from the tiered end toward a stable offset. Returns false if nothing is left.
    /// </summary>
    internal async Task<bool> AppendAsync(Offset stableEnd)
    {
        var catalog = editor.Current.TrimmedTo(leader.LogStart);
        if (Offset.Max(catalog.End.Offset, leader.LogStart) >= stableEnd)
            return false;
        var merged = CountToMerge(catalog);
        var copy = await CopyAsync(merged > 0 ? catalog.Rows[^merged].Start : catalog.End, stableEnd, endIndex: null);
        if (copy.Row is not { } row)
            return false;
        if (row.End.Index < catalog.End.Index)
        {
            // The local entries are larger than the objects, which a more compacted replica wrote. Do not merge.
            (merged, copy) = (0, await CopyAsync(catalog.End, stableEnd, endIndex: null));
        }

        var next = WithCopies(catalog, catalog.Rows.Length - merged, merged, copy.Row is null ? [] : [copy.Row]);
        await editor.CommitAsync(
            next with
            {
                Epochs = next.EpochsWith(copy.Epochs),
                UploadedAtMs = leader.Source.NowMs,
                CutTransactions = copy.CutTransactions.RemoveAll(each => each.LastBatch < leader.LogStart),
            }
        );
        return true;
    }

    /// <summary>Replaces a missing object or page. Returns false if any replica may have evicted its entries.</summary>
    internal async Task<bool> TryUploadAgainAsync(RemoteObject missing)
    {
        // A leader with the wrong store still has such entries, and must not replace the objects that the others read.
        return Offset.Max(missing.Start.Offset, leader.LogStart) >= editor.Current.LocalStart
            && await TryCopyFromLogAsync(missing);
    }

    /// <summary>Gives up the entries of a lost object or page that the leader's log no longer has.</summary>
    internal async Task SkipAsync(LostObject lost)
    {
        if (await TryCopyFromLogAsync(lost.Row))
            return;
        var local = leader.Log.SegmentBoundaries[0];
        var gap =
            local.BaseOffset < lost.Row.End.Offset
                ? lost.Row with
                {
                    End = new EntryBoundary(local.FirstIndex, local.BaseOffset),
                }
                : lost.Row;
        var catalog = await editor.Objects.WithGapAsync(editor.Current, gap, leader.PutAsync);
        if (await CopyRangeAsync(gap.End, lost.Row.End, existing: null) is [_, ..] rest)
            catalog = WithCopies(catalog, catalog.Rows.Count(row => row.End.Index <= gap.End.Index), 0, rest);
        await editor.CommitAsync(catalog);
        var (first, last) = (gap.Start.Offset, gap.End.Offset - 1);
        TieringLog.OffsetsSkipped(leader.Storage.Logger, leader.Partition.Name, first, last, lost.Key);
    }

    /// <summary>Advances the local start, after replacing the missing and corrupt objects below it.</summary>
    /// <exception cref="UploadBlockedException">A replacement is missing or corrupt too.</exception>
    internal async Task EvictAsync(Offset end)
    {
        // An object that the store refuses to return delays the eviction, but not the uploads.
        if (await TryFindBadAsync(end) is not { } bad)
            return;
        var replaced = 0;
        foreach (var row in bad)
            replaced += await TryUploadAgainAsync(row) ? 1 : 0;
        if (replaced > 0)
        {
            TieringLog.ObjectsUploadedAgain(leader.Storage.Logger, leader.Partition.Name, replaced);

            // Below the local start, an object is not uploaded again.
            if (await TryFindBadAsync(end) is not { } remaining)
                return;
            if (remaining.Except(bad).Any())
                throw new UploadBlockedException(UploadsVanish);
        }

        await editor.CommitAsync(editor.Current with { LocalStart = end });
    }

    /// <summary>Starts to bring the objects up to the local log's compaction, if they are behind.</summary>
    internal void BeginCleaning()
    {
        var catalog = editor.Current;
        var end = Offset.Min(Cleaned.End, catalog.End.Offset);
        if (!catalog.Rows.IsEmpty && (end > catalog.CleanedEnd || Cleaned.Horizon > catalog.CleanedHorizon))
            _cleaning ??= (end, Cleaned.Horizon, LogIndex.Zero);
    }

    /// <summary>Replaces the next objects by their compacted entries, or records that all have been replaced.</summary>
    internal async Task CleanNextAsync()
    {
        // Evicted records cannot be compacted. The partition keeps its tombstones instead.
        if (_cleaning is not var (end, horizon, next) || editor.Current.LocalStart > leader.LogStart)
        {
            _cleaning = null;
            return;
        }

        var (catalog, position) = await editor.Objects.ExpandAsync(editor.Current, next);
        var bytes = 0L;
        var count = catalog
            .Rows.Skip(position)
            .TakeWhile(
                (row, i) =>
                    !row.IsPage
                    && row.Start.Offset < end
                    && ((bytes += row.Bytes) <= leader.Options.ObjectBytes || i == 0)
            )
            .Count();
        if (count > 0)
        {
            await RewriteAsync(catalog, position, count, keepsEqual: true);
            _cleaning = (end, horizon, catalog.Rows[position + count - 1].End.Index);
            return;
        }

        await editor.CommitAsync(editor.Current with { CleanedEnd = end, CleanedHorizon = horizon });
        _cleaning = null;
    }

    /// <summary>
    /// Finds the missing and corrupt rows that an eviction needs. Returns null after any other failure, which the
    /// store's client reports.
    /// </summary>
    private async Task<List<RemoteObject>?> TryFindBadAsync(Offset end)
    {
        var objects = new RemoteObjects(leader.Storage, leader.Partition.Id, usesCache: false);
        var start = Offset.Max(editor.Current.LocalStart, leader.LogStart);
        var remaining = new Stack<RemoteObject>(editor.Current.Rows.Reverse());
        List<RemoteObject> bad = [];
        while (remaining.TryPop(out var row))
        {
            if (!row.Overlaps(start, end))
                continue;
            try
            {
                if (row.IsPage)
                    Array.ForEach([.. Enumerable.Reverse(await objects.ReadPageAsync(row))], remaining.Push);
                else
                    await objects.ReadFooterAsync(row);
            }
            catch (ObjectStoreException e)
            {
                if (!e.IsBadObject)
                    return null;
                bad.Add(row);
            }
        }

        return bad;
    }

    private async Task<bool> TryCopyFromLogAsync(RemoteObject row)
    {
        if (Offset.Max(row.Start.Offset, leader.LogStart) < leader.Log.FirstOffset)
            return false;
        var (catalog, position) = await editor.Objects.ExpandAsync(editor.Current, row.Start.Index, row.Level);
        await RewriteAsync(catalog, position, 1, keepsEqual: false);
        return true;
    }

    private int CountToMerge(RemoteCatalog catalog)
    {
        var settings = leader.Partition.Settings;
        var spanMs = settings is { DeletesOldSegments: true, RetentionMs: >= 0 }
            ? settings.RetentionMs / RetentionParts
            : long.MaxValue;
        var (localStart, nowMs) = (Offset.Max(catalog.LocalStart, leader.Log.FirstOffset), leader.Source.NowMs);
        var small = catalog
            .Rows.TakeLast(MergedObjects)
            .Count(row =>
                !row.IsPage
                && row.Bytes < leader.Options.ObjectBytes / SmallParts
                && row.Start.Offset >= localStart
                && nowMs - row.FirstAppendTimeMs < spanMs
            );
        return small == MergedObjects ? small : 0;
    }

    private async Task RewriteAsync(RemoteCatalog catalog, int position, int count, bool keepsEqual)
    {
        var (first, end) = (catalog.Rows[position], catalog.Rows[position + count - 1].End);
        var rows = await CopyRangeAsync(first.Start, end, keepsEqual ? first : null);
        if (count > 1 || !rows.SequenceEqual([first]))
            await editor.CommitAsync(WithCopies(catalog, position, count, rows));
    }

    private async Task<List<RemoteObject>> CopyRangeAsync(
        EntryBoundary start,
        EntryBoundary end,
        RemoteObject? existing
    )
    {
        List<RemoteObject> rows = [];
        for (var next = start; next.Index < end.Index; )
        {
            var copy = await CopyAsync(next, end.Offset, end.Index, existing);
            Invariant.Check(copy.Next.Index > next.Index);
            next = copy.Next;
            if (copy.Row is { } row)
                rows.Add(row);
        }

        return rows;
    }

    /// <summary>Replaces rows by new copies, and records what compaction may have done to the copies.</summary>
    private RemoteCatalog WithCopies(RemoteCatalog catalog, int position, int count, List<RemoteObject> copies) =>
        catalog.Replace(position, count, copies) with
        {
            CleanedEnd = count == 0 ? catalog.CleanedEnd : Offset.Min(catalog.CleanedEnd, Cleaned.End),
            RequiredEnd = Offset.Max(catalog.RequiredEnd, leader.Partition.Status.CompactionEnd),
            RequiredCleanedEnd = Offset.Max(catalog.RequiredCleanedEnd, leader.Partition.CompactionHorizon),
        };

    /// <summary>
    /// Builds one object, and uploads it unless it is empty or has the same bytes as <paramref name="existing"/>.
    /// </summary>
    private Task<Copy> CopyAsync(
        EntryBoundary from,
        Offset endOffset,
        LogIndex? endIndex,
        RemoteObject? existing = null
    ) =>
        leader.Storage.WithWriterAsync(async writer =>
        {
            var copier = new EntryCopier(leader.Partition, leader.Source, writer, from, endOffset, endIndex);
            while (!copier.IsDone)
            {
                if (!leader.IsCurrent)
                    throw new UploadBlockedException("The leader has changed.");
                await leader.Io.RunAsync(leader.Log.Directory, copier.Step);
            }

            var cut = writer.ListCutTransactions(editor.Current.CutTransactions);
            if (writer.IsEmpty)
                return new Copy(null, copier.Next, EpochTable.Empty, cut);
            var (row, content) = writer.Finish();
            var isEqual = (row.Bytes, row.FooterCrc, row.End) == (existing?.Bytes, existing?.FooterCrc, existing?.End);
            return new Copy(isEqual ? existing : await leader.PutAsync(row, content), copier.Next, writer.Epochs, cut);
        });

    /// <param name="CutTransactions">Valid if the copy ends at or after the tiered end.</param>
    private readonly record struct Copy(
        RemoteObject? Row,
        EntryBoundary Next,
        EpochTable Epochs,
        ImmutableArray<CutTransaction> CutTransactions
    );
}

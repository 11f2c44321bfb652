using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Recovery;
using RaftLog.Storage.Log.Scanning;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Inspection;

/// <summary>
/// Reads all files of one log, and uses the recovery rules to distinguish corruption from crash leftovers
/// (docs/internals/log-format.md, "Order of changes" and "Torn tail or corruption"). Single use.
/// </summary>
internal sealed class LogInspection(
    IDisk disk,
    string folder,
    PayloadPool pool,
    RecoveryCheckpoint? checkpoint,
    Func<StoredEntry, ReadOnlySpan<byte>, bool> visit
)
{
    private readonly List<Finding> _findings = [];
    private long _entries;
    private long _bytes;
    private bool _isStopped;

    // The end of the previous segment; null if unknown.
    private (SparseRow End, bool IsRewritten)? _before;

    /// <summary>The log's group, from the first valid segment header; null if there is none.</summary>
    internal RaftGroupId? Group { get; private set; }

    private LogIndex CheckpointedIndex =>
        Group is { } group && checkpoint is not null && checkpoint.TryGet(group, out var synced)
            ? synced.SyncedIndex
            : LogIndex.Zero;

    internal LogSummary Run()
    {
        var names = disk.ListFiles(folder);
        List<LogIndex> Named(string suffix) =>
            [
                .. names
                    .Select(name => SegmentNames.TryParse(name, suffix, out var index) ? index : LogIndex.Zero)
                    .Where(static index => index > LogIndex.Zero),
            ];
        var (segments, snapshots) = (Named(SegmentNames.LogSuffix), Named(SegmentNames.SnapshotSuffix));

        // Missing segments are expected until recovery has completed a pending reset or swap.
        var isChanging = Named(SegmentNames.ResetSuffix).Count + Named(SegmentNames.SwapSuffix).Count > 0;
        if (isChanging)
            _findings.Add(
                new Finding(
                    folder,
                    null,
                    "a segment replacement was interrupted; the broker completes it at startup",
                    IsCorruption: false
                )
            );
        for (var i = 0; i < segments.Count && !_isStopped; i++)
        {
            if (isChanging)
                _before = null;
            ReadOrReport(PathOf(segments[i], SegmentNames.LogSuffix), path =>
                ReadSegment(path, segments[i], isLast: i == segments.Count - 1)
            );
        }

        if (!isChanging && !_isStopped)
            CheckEnds(segments, snapshots, hasSideFiles: snapshots.Count + Named(SegmentNames.IndexSuffix).Count > 0);
        return new LogSummary(folder, segments.Count, _entries, _bytes, _findings);
    }

    private string PathOf(LogIndex firstIndex, string suffix) => $"{folder}/{SegmentNames.Of(firstIndex, suffix)}";

    private void ReadOrReport(string path, Action<string> read)
    {
        try
        {
            read(path);
        }
        catch (DiskException e)
        {
            _findings.Add(new Finding(path, null, $"it cannot be read: {e.Message}"));
            _before = null;
        }
    }

    private void ReadSegment(string path, LogIndex firstIndex, bool isLast)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var length = file.Length;
        _bytes += length;
        Group ??= SegmentHeader.TryRead(file)?.Group;
        if (SegmentHeader.TryRead(file, Group ?? default, out _, out var problem) is not { } header)
        {
            var isUnfinished =
                isLast && CheckpointedIndex < firstIndex && TornTailScan.IsBlank(file, SegmentHeader.Length, length);
            _findings.Add(
                new Finding(
                    path,
                    0,
                    isUnfinished
                        ? "creation of the segment was interrupted; the broker deletes it at startup"
                        : problem,
                    IsCorruption: !isUnfinished
                )
            );
            if (!isUnfinished)
                _before = null;
            return;
        }

        if (FindContinuityProblem(header, firstIndex) is { } misplaced)
            _findings.Add(new Finding(path, 0, misplaced));
        var end = ReadEntries(path, file, header, length, isLast);
        _before = end is { } place ? (place, header.Rewrite is not null) : null;
        if (_isStopped || end is not { } reached)
            return;
        if (header.Rewrite is { } mark && mark.Bytes == length && mark.NextIndex != reached.Index)
            ReportMissingEntries(path, reached, mark.NextIndex - 1);
        else if (isLast && Indexed(header) >= reached.Index && Indexed(header) > CheckpointedIndex)
            ReportMissingEntries(path, reached, Indexed(header));
    }

    private string? FindContinuityProblem(SegmentHeader header, LogIndex firstIndex)
    {
        if (header.FirstIndex != firstIndex)
            return $"the segment begins at index {header.FirstIndex}, which does not match its file name";
        if (_before is not var (end, isRewritten) || header.FollowsLostEnd)
            return null;
        if (end.Index != firstIndex)
            return $"the segment begins at index {firstIndex}, but the previous segment ends at {end.Index - 1}";
        var continues =
            end.Offset == header.BaseOffset
            && (isRewritten || header.Rewrite is not null || end.Chain == header.PreviousChain);
        return continues ? null : "the segment is not contiguous with the previous segment";
    }

    /// <returns>The end of the entries; null if corruption hides it or the visitor stopped.</returns>
    private SparseRow? ReadEntries(string path, IDiskFile file, SegmentHeader header, long length, bool isLast)
    {
        var (at, term) = (
            new SparseRow(header.FirstIndex, header.BaseOffset, SegmentHeader.Length, header.ChainSeed),
            header.PreviousTerm
        );
        while (true)
        {
            using var reader = new SegmentReader(file, pool, SegmentScan.ScanBytes, at, term, length);
            ReadStep step;
            while ((step = reader.Next()) == ReadStep.Entry && reader.LoadPayload(checkCrc: true))
            {
                _entries++;
                _isStopped = !visit(
                    new StoredEntry(reader.Header.ToEntry(payload: null), path, reader.Position),
                    reader.PayloadSpan
                );
                if (_isStopped)
                    return null;
            }

            if (step == ReadStep.End)
                return reader.Following;
            var bad = reader.HasEntry ? reader.Row : reader.Following;

            // Zeros at the end of the last segment are unused preallocated space.
            if (isLast && TornTailScan.IsBlank(file, bad.Position, length))
                return bad;
            if (isLast && !WasSynced(file, header, reader, bad, length))
            {
                _findings.Add(
                    new Finding(
                        path,
                        bad.Position,
                        "torn write with no evidence of an fsync; the broker truncates it at startup",
                        IsCorruption: false
                    )
                );
                return bad;
            }

            var nextIntact = reader.HasEntry
                ? reader.Following
                : IntactEntrySearch.Find(file, pool, bad, header.ChainSeed, length, known: null);
            var lost =
                nextIntact is not { } next
                    ? $"; the rest of the segment, starting at offset {bad.Offset}, cannot be read"
                : next.Offset > bad.Offset ? $"; offsets {bad.Offset} to {next.Offset - 1} cannot be read"
                : "";
            _findings.Add(new Finding(path, bad.Position, $"entry {bad.Index}: {reader.Problem}{lost}"));
            if (nextIntact is null)
                return null;
            (at, term) = (nextIntact.Value, reader.LastTerm);
        }
    }

    private bool WasSynced(IDiskFile file, SegmentHeader header, SegmentReader reader, in SparseRow bad, long length) =>
        reader.IsUnsupported
        || reader.HasUnreadable
        || CheckpointedIndex >= bad.Index
        || Indexed(header) >= bad.Index
        || TornTailScan.FindFsyncEvidence(file, bad, reader.LastTerm, header.ChainSeed, length, out _) is not null;

    /// <summary>
    /// Returns the last log index covered by a segment's index file. Those entries were synced before the file was
    /// written.
    /// </summary>
    private LogIndex Indexed(SegmentHeader header) =>
        IndexFile
            .TryLoad(disk, PathOf(header.FirstIndex, SegmentNames.IndexSuffix), header.FirstIndex, header.ChainSeed)
            ?.LastIndex
        ?? LogIndex.Zero;

    private void ReportMissingEntries(string path, in SparseRow end, LogIndex lastIndex)
    {
        _findings.Add(
            new Finding(
                path,
                end.Position,
                $"the entries end at index {end.Index - 1}, but had been fsynced up to {lastIndex}"
            )
        );
        _before = null;
    }

    /// <summary>
    /// Checks that the log starts at index 1 or at a snapshot, and reaches the checkpoint's synced index.
    /// </summary>
    private void CheckEnds(List<LogIndex> segments, List<LogIndex> snapshots, bool hasSideFiles)
    {
        if (segments.Count == 0 && hasSideFiles)
            _findings.Add(new Finding(folder, null, "the folder has index or snapshot files but no segment file"));
        if (segments.Count == 0 || Group is not { } group)
            return;
        if (_before is var (end, _) && CheckpointedIndex >= end.Index)
            ReportMissingEntries(PathOf(segments[^1], SegmentNames.LogSuffix), end, CheckpointedIndex);
        List<LogIndex> starts = [.. snapshots.Intersect(segments)];
        if (segments[0].Value > 1 && starts.Count == 0)
            _findings.Add(
                new Finding(
                    PathOf(segments[0], SegmentNames.SnapshotSuffix),
                    null,
                    "the snapshot that the log begins with is missing"
                )
            );
        foreach (var start in starts)
        {
            ReadOrReport(PathOf(start, SegmentNames.SnapshotSuffix), path =>
            {
                if (LogSnapshot.TryDecode(WholeFile.TryRead(disk, path), group, out var problem) is null)
                    _findings.Add(new Finding(path, null, problem));
            });
        }
    }
}

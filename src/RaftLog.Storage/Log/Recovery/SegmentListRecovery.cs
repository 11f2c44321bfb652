using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>
/// Determines which segments and which snapshot make up a log. Completes or undoes interrupted operations, and
/// validates the sealed segments without reading their entries where possible (docs/internals/log-format.md, Order of
/// changes). Adds the corruption that the tolerance allows to <c>skippedRanges</c>.
/// </summary>
internal sealed class SegmentListRecovery(
    SegmentFiles files,
    RaftGroupId group,
    LogOptions options,
    LogCheckpoint? checkpoint,
    PayloadPool pool,
    CorruptionTolerance tolerance,
    List<LogCorruption> skippedRanges
)
{
    /// <summary>
    /// The number of entries to search for an append time. A log may start with one entry without an append time for
    /// each leader term.
    /// </summary>
    private const int UntimedEntriesMax = 16;

    private readonly SnapshotReader _snapshots = new(files, group);

    /// <summary>The folder's files once resets and swaps are complete. Later steps may have deleted some.</summary>
    private IReadOnlyList<string> _names = [];

    /// <summary>In log order. After corruption, only the first indexes are reliable.</summary>
    public List<Segment> Segments { get; } = [];

    /// <summary>The header of each segment.</summary>
    public List<SegmentHeader> Headers { get; } = [];

    /// <summary>The terms that begin in rewritten segments.</summary>
    public List<EpochStart> RewrittenTerms { get; } = [];

    /// <summary>The newest readable snapshot.</summary>
    public LogSnapshot? LatestSnapshot { get; private set; }

    private IDisk Disk => files.Disk;

    /// <exception cref="LogCorruptException">The corruption is not tolerated.</exception>
    public void Run()
    {
        _names = Disk.ListFiles(files.Directory);
        FinishReset();
        ListSegments();
        ReadHeaders();
        FinishTrim();
        CheckContinuity();
        ReadSnapshots();

        // When a segment is lost, its snapshot may be needed to restore the log.
        var hasDeleted = skippedRanges.Count == 0 && OrphanFiles.Delete(files, _names, Segments);

        // A crash or a failed fsync may have come between creating a file and syncing the folder. The checkpoint proves
        // that its segment's name is durable, so after a clean shutdown thousands of logs open without an fsync.
        if (hasDeleted || (Segments.Count > 0 && checkpoint?.SegmentFirstIndex != Segments[^1].FirstIndex))
            Disk.SyncDirectory(files.Directory);
    }

    /// <summary>Completes an interrupted reset, regardless of the other files in the folder.</summary>
    private void FinishReset()
    {
        foreach (var name in _names)
        {
            if (!SegmentNames.TryParse(name, SegmentNames.ResetSuffix, out var first))
                continue;
            var path = $"{files.Directory}/{name}";
            if (_snapshots.Read(path, first, out var problem) is not { } snapshot)
                throw LogCorruptException.Of(CorruptionKind.BadSnapshot, path, 0, first, problem);
            LogReset.Finish(files, group, snapshot, createdTimeMs: 0);
            _names = Disk.ListFiles(files.Directory);
            break;
        }
    }

    /// <summary>
    /// Lists the segments. First completes any interrupted swap, which determines the valid segments.
    /// </summary>
    private void ListSegments()
    {
        LogCorruption? corruption = null;
        if (_names.Any(static name => name.EndsWith(SegmentNames.SwapSuffix, StringComparison.Ordinal)))
        {
            corruption = SegmentSwap.Recover(files, group);
            _names = Disk.ListFiles(files.Directory);
        }

        foreach (var name in _names)
        {
            if (SegmentNames.TryParse(name, SegmentNames.LogSuffix, out var first))
                Segments.Add(Segment.StartingAt(first));
        }

        if (corruption is not null)
            throw new LogCorruptException(corruption);
        if (Segments.Count > 0)
            return;
        var leftOver = _names.FirstOrDefault(static name =>
            !name.EndsWith(SegmentNames.TemporarySuffix, StringComparison.Ordinal)
            && !name.EndsWith(SegmentNames.StateSuffix, StringComparison.Ordinal)
            && !name.EndsWith(FailedSync.Suffix, StringComparison.Ordinal)
        );
        if (leftOver is not null)
            throw LogCorruptException.Of(
                CorruptionKind.Missing,
                $"{files.Directory}/{leftOver}",
                0,
                LogIndex.Zero,
                "all segment files are missing, but other files of the log remain"
            );
        if (checkpoint is { SyncedIndex.Value: > 0 })
            throw LogMissing();
    }

    private void ReadHeaders()
    {
        for (var i = 0; i < Segments.Count; i++)
        {
            var first = Segments[i].FirstIndex;
            using var file = Disk.Open(files.LogPath(Segments[i]), DiskOpenMode.Read);
            if (ReadHeader(i, file, out var chainSeed) is not { } header)
            {
                DeleteUnfinishedSegment(i);
                return;
            }

            var hasSnapshot = Disk.FileExists(files.PathOf(first, SegmentNames.SnapshotSuffix));
            if (
                !hasSnapshot
                && i > 0
                && i == Segments.Count - 1
                && file.Length == SegmentHeader.Length
                && !header.FollowsLostEnd
            )
            {
                DeleteUnfinishedSegment(i);
                return;
            }

            Headers.Add(header);
            Segments[i] = new Segment
            {
                FirstIndex = first,
                BaseOffset = header.BaseOffset,
                PreviousTerm = header.PreviousTerm,
                CreatedTimeMs = header.CreatedTimeMs > 0 ? header.CreatedTimeMs : FirstAppendTime(file, chainSeed),
                ChainSeed = chainSeed,
                HasLostHeader = header.IsReconstructed,
                IsRewritten = header.Rewrite is not null,
                HasSnapshot = hasSnapshot,
                WrittenBytes = file.Length,
                LogicalBytes = file.Length,
                HasIndexFile = Disk.FileExists(files.PathOf(first, SegmentNames.IndexSuffix)),
            };
        }
    }

    /// <summary>Reads or reconstructs a segment's header. Returns null if the segment was never used.</summary>
    private SegmentHeader? ReadHeader(int position, IDiskFile file, out uint chainSeed)
    {
        var (first, path) = (Segments[position].FirstIndex, files.LogPath(Segments[position]));
        var bytes = new byte[SegmentHeader.Length];
        var length = BlockwiseRead.Read(file, bytes, 0, out var isComplete);
        var header = SegmentHeader.TryRead(bytes.AsSpan(0, length), group, out var kind, out var problem);
        chainSeed = header?.ChainSeed ?? 0;
        if (header is not null)
            return header.FirstIndex == first
                ? header
                : throw LogCorruptException.Of(
                    CorruptionKind.BadSegmentHeader,
                    path,
                    0,
                    first,
                    "the file's name and its header disagree"
                );

        // A header is durable before the first entry is written. So a last segment with a bad header and no entries was
        // never used, unless the checkpoint shows that it had synced entries.
        var isEmptyEnd = position == Segments.Count - 1 && file.Length <= SegmentHeader.Length;
        if (isComplete && kind == CorruptionKind.BadSegmentHeader && isEmptyEnd && !(checkpoint?.SyncedIndex >= first))
            return null;

        // A reconstructed header without entries means a lost tail, which a read error does not prove.
        var corruption = new LogCorruption(kind, path, 0, first, problem);
        if (
            kind == CorruptionKind.BadSegmentHeader
            && tolerance != CorruptionTolerance.None
            && (isComplete || !isEmptyEnd)
        )
        {
            var term = Headers.Count > 0 ? Headers[^1].PreviousTerm : Term.Zero;
            header = new HeaderReconstruction(files, group, Segments, checkpoint).Reconstruct(
                position,
                file,
                term,
                isComplete,
                out chainSeed
            );
        }

        // The segment cannot be read without its header. An I/O error is reported separately, because it may be
        // transient.
        if (header is null)
            throw new LogCorruptException(
                isComplete
                    ? corruption
                    : corruption with
                    {
                        Kind = CorruptionKind.UnreadableEnd,
                        Problem = $"the header cannot be read. {BlockwiseRead.Advice}",
                    }
            );
        skippedRanges.Add(corruption);
        return header;
    }

    /// <summary>
    /// Returns the first append time in a segment. This serves as the creation time of a log's first segment, whose
    /// header has no creation time. Returns 0 if no time is found; the segment's age then counts from the next append.
    /// </summary>
    private static long FirstAppendTime(IDiskFile file, uint segmentSeed)
    {
        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        long position = SegmentHeader.Length;
        for (
            var i = 0;
            i < UntimedEntriesMax
                && BlockwiseRead.Read(file, bytes, position, out _) == bytes.Length
                && EntryHeader.PassesUnchainedCheck(bytes, segmentSeed);
            i++
        )
        {
            var header = EntryHeader.Read(bytes);
            if (header.AppendTimeMs > 0)
                return header.AppendTimeMs;
            position += Math.Max(header.EntryLength, EntryHeader.Length);
        }

        return 0;
    }

    /// <summary>Removes a last segment whose creation did not finish.</summary>
    private void DeleteUnfinishedSegment(int position)
    {
        if (position == 0 && checkpoint is { SyncedIndex.Value: > 0 })
            throw LogMissing();
        Disk.DeleteFile(files.LogPath(Segments[position]));
        Disk.SyncDirectory(files.Directory);
        Segments.RemoveAt(position);
    }

    /// <summary>
    /// Completes an interrupted trim. A log starts at a snapshot, so leading segments without a snapshot are leftovers,
    /// provided that the first snapshot is intact. Otherwise a segment was lost, and the remaining segments are kept so
    /// that the log can be restored.
    /// </summary>
    private void FinishTrim()
    {
        var start = Headers.FindIndex(static header => !header.IsWithoutSnapshot);
        if (start <= 0 || _snapshots.Read(Segments[start], out _) is null)
            return;
        for (; start > 0; start--)
        {
            Disk.DeleteFile(files.LogPath(Segments[0]));
            Disk.SyncDirectory(files.Directory);
            Segments.RemoveAt(0);
            Headers.RemoveAt(0);
        }
    }

    /// <summary>
    /// Checks each sealed segment against the next segment's header, which records the sealed segment's synced state.
    /// </summary>
    private void CheckContinuity()
    {
        for (var i = 1; i < Segments.Count; i++)
        {
            var (sealedSegment, next) = (Segments[i - 1], Headers[i]);
            var path = files.LogPath(sealedSegment);
            if (next.IsReconstructed)
            {
                LoadTimestamps(sealedSegment, next);
                continue;
            }

            // A rewritten segment records its own length. The next segment's header still describes the replaced file,
            // unless the next segment was created after the rewrite.
            var bytes =
                Headers[i - 1].Rewrite is { } mark && mark.NextIndex == next.FirstIndex
                    ? mark.Bytes
                    : next.PreviousBytes;
            if (bytes != sealedSegment.WrittenBytes && next.PreviousBytes != sealedSegment.WrittenBytes)
            {
                RejectReplacedSegments(sealedSegment, Headers[i - 1]);
                var position = Math.Min(bytes, sealedSegment.WrittenBytes);
                var problem = $"the segment should have {bytes} bytes, but has {sealedSegment.WrittenBytes}";
                SkipOrThrow(
                    new LogCorruption(CorruptionKind.Missing, path, position, sealedSegment.FirstIndex, problem)
                );
            }

            if (next.BaseOffset < sealedSegment.BaseOffset || next.PreviousTerm < sealedSegment.PreviousTerm)
            {
                throw LogCorruptException.Of(
                    CorruptionKind.BadSegmentHeader,
                    files.LogPath(Segments[i]),
                    0,
                    next.FirstIndex,
                    "the segment is not contiguous with the previous segment"
                );
            }

            (sealedSegment.MaxTimestampMs, sealedSegment.LastAppendTimeMs) = (
                next.PreviousMaxTimestampMs,
                next.PreviousLastAppendMs
            );
            sealedSegment.LastUntimedMs = next.PreviousLastUntimedMs;
            if (sealedSegment.IsRewritten || (sealedSegment.HasLostHeader && bytes != sealedSegment.WrittenBytes))
                LoadTimestamps(sealedSegment, next);
        }
    }

    /// <summary>
    /// Rejects a folder that has both a complete merged segment and segments that it replaced. No crash leaves those,
    /// but a second copy into the same folder does. They hold deleted keys, and no repair would remove them.
    /// </summary>
    private void RejectReplacedSegments(Segment merged, SegmentHeader header)
    {
        if (header.Rewrite is not { } mark || mark.Bytes != merged.WrittenBytes)
            return;
        var replaced = Segments.FindAll(each =>
            each.FirstIndex > merged.FirstIndex && each.FirstIndex < mark.NextIndex
        );
        if (replaced.Count == 0)
            return;
        var names = replaced.Select(static each => SegmentNames.Of(each.FirstIndex, SegmentNames.LogSuffix));
        throw LogCorruptException.Of(
            CorruptionKind.ForeignGroup,
            files.LogPath(merged),
            0,
            merged.FirstIndex,
            $"this segment has replaced {string.Join(", ", names)}, which an earlier copy of the folder must have left; if there is no other replica, stop the broker and move those files out of the folder"
        );
    }

    /// <summary>
    /// Loads a segment's timestamps from its index files or entries, when the next segment's header cannot supply them.
    /// Without timestamps, time lookups would skip the segment and retention would never delete it.
    /// </summary>
    private void LoadTimestamps(Segment segment, SegmentHeader next)
    {
        var content = SegmentScan.LoadIndexFiles(files, segment);
        if (content is null)
        {
            using var file = Disk.Open(files.LogPath(segment), DiskOpenMode.Read);
            var end = new SparseRow(next.FirstIndex, next.BaseOffset, segment.WrittenBytes, 0);
            content = SegmentScan.LoadWhole(files, pool, options, segment, file, end, EpochTable.Empty);
        }

        if (segment.IsRewritten)
        {
            segment.IndexSamples = SizeEstimate.SampleIndex(content.Index);
            RewrittenTerms.AddRange(content.Epochs.Rows);
        }

        segment.CopyTimestamps(content);
    }

    /// <summary>
    /// Reads the first segment's snapshot, which is required, and the newest readable snapshot, which shortens the
    /// replay.
    /// </summary>
    private void ReadSnapshots()
    {
        for (var i = Segments.Count - 1; i >= 0; i--)
        {
            var segment = Segments[i];
            if (i == 0 && segment.FirstIndex.Value == 1)
                break;
            if (LatestSnapshot is not null && i > 0)
                continue;
            var snapshot = _snapshots.TryRead(segment, out var kind, out var problem);
            segment.HasSnapshot = snapshot is not null;
            LatestSnapshot ??= snapshot;
            if (snapshot is not null || i > 0)
                continue;

            // After a read error, the log opens only if a later snapshot provides the state.
            var path = files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix);
            if (kind == CorruptionKind.UnreadableEnd && LatestSnapshot is not null)
                kind = CorruptionKind.BadSnapshot;
            if (kind != CorruptionKind.BadSnapshot)
                throw LogCorruptException.Of(kind, path, 0, segment.FirstIndex, problem);
            SkipOrThrow(new LogCorruption(kind, path, 0, segment.FirstIndex, problem));
        }
    }

    private void SkipOrThrow(LogCorruption corruption)
    {
        if (tolerance == CorruptionTolerance.None)
            throw new LogCorruptException(corruption);
        skippedRanges.Add(corruption);
    }

    private LogCorruptException LogMissing() =>
        LogCorruptException.Of(
            CorruptionKind.Missing,
            files.Directory,
            0,
            new LogIndex(1),
            "the folder is empty, but the log had fsynced entries"
        );
}

using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// Recovers a log's folder after a clean shutdown, a crash or a power failure. Completes or undoes interrupted
/// operations, validates sealed segments without reading their entries where possible, and scans the tail of the last
/// segment (docs/internals/log-format.md, Order of changes).
/// </summary>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The result takes ownership of the open file, or Run closes it."
)]
internal sealed class LogRecovery(
    SegmentFiles files,
    RaftGroupId group,
    LogOptions options,
    LogCheckpoint? checkpoint,
    PayloadPool pool
)
{
    /// <summary>
    /// The number of entries to search for an append time. A log may start with one entry without an append time for
    /// each leader term.
    /// </summary>
    private const int UntimedEntriesMax = 16;

    private readonly SnapshotReader _snapshots = new(files, group);
    private readonly List<Segment> _segments = [];
    private readonly List<SegmentHeader> _headers = [];
    private readonly List<ConfigurationEntry> _configurations = [];
    private readonly List<EpochStart> _rewrittenTerms = [];
    private EpochTable _epochs = EpochTable.Empty;
    private LogSnapshot? _latestSnapshot;
    private SegmentContent? _content;
    private SharedFile? _active;
    private readonly List<LogCorruption> _skippedRanges = [];
    private LogCorruption? _corruption;
    private LogIndex _unreadEnd;
    private bool _hasDiscardedTail;
    private long _bytesTruncated;

    /// <summary>The folder's files once resets and swaps are complete. Later steps may have deleted some.</summary>
    private IReadOnlyList<string> _names = [];

    /// <summary>
    /// True if this log had an I/O error earlier in this process. Writing the failed-fsync marker may have failed too.
    /// </summary>
    public bool HasFailed { get; init; }

    /// <summary>The corruption that recovery skips instead of rejecting the log.</summary>
    public CorruptionTolerance Tolerance { get; init; }

    /// <inheritdoc cref="LogServices.BeforeTruncatingCorruptTail"/>
    public Action<LogCorruption>? BeforeTruncatingCorruptTail { get; init; }

    private IDisk Disk => files.Disk;

    /// <summary>The recovered state of a log. The content is null if the log was never written.</summary>
    public readonly record struct Result(
        List<Segment> Segments,
        SegmentContent? Content,
        SharedFile? Active,
        EpochTable Epochs,
        List<ConfigurationEntry> Configurations,
        LogSnapshot? LatestSnapshot,
        LogCorruption? Corruption,
        long BytesTruncated
    )
    {
        /// <summary>The skipped corrupt ranges.</summary>
        public required IReadOnlyList<LogCorruption> SkippedRanges { get; init; }

        /// <summary>True if a lost tail was truncated.</summary>
        public required bool HasDiscardedTail { get; init; }

        /// <summary>True if corruption may hide the latest Raft configuration.</summary>
        public required bool MayLackConfiguration { get; init; }
    }

    /// <summary>Runs recovery. Corruption is reported in the result; only I/O errors throw.</summary>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public Result Run()
    {
        try
        {
            files.RevokeWalRecords();
            _names = Disk.ListFiles(files.Directory);
            if (
                FinishReset()
                && ListSegments()
                && ReadHeaders()
                && FinishTrim()
                && CheckContinuity()
                && ReadSnapshots()
                && ScanToEnd()
            )
                VerifyCheckpoint();
        }
        catch (DiskException exception)
        {
            _active?.Dispose();
            throw new StorageFailedException(
                exception.Path,
                $"the log cannot be opened: {exception.Reason}",
                exception
            );
        }
        catch (LogCorruptException exception)
        {
            _corruption = exception.Corruption;
        }

        if (_corruption is not null)
        {
            _active?.Dispose();
            _active = null;
        }

        return new Result(
            _segments,
            _content,
            _active,
            _epochs,
            _configurations,
            _latestSnapshot,
            _corruption,
            _bytesTruncated
        )
        {
            SkippedRanges = _skippedRanges,
            HasDiscardedTail = _hasDiscardedTail,
            MayLackConfiguration = MayLackConfiguration(),
        };
    }

    private bool FailCorrupt(CorruptionKind kind, string path, long position, LogIndex index, string problem)
    {
        _corruption = new LogCorruption(kind, path, position, index, problem);
        return false;
    }

    /// <summary>
    /// True if an unreadable range may hold a configuration entry, and no later configuration was read.
    /// </summary>
    private bool MayLackConfiguration()
    {
        if (_corruption is { Kind: CorruptionKind.UnreadableEnd })
            return true;
        var end = _unreadEnd;
        foreach (var corruption in _skippedRanges)
        {
            if (corruption.MayHideConfiguration)
                end = LogIndex.Max(end, corruption.NextIndex);
        }

        return end > LogIndex.Zero && (_configurations.Count == 0 || _configurations[^1].Index < end);
    }

    /// <summary>Records corruption. Returns true if the tolerance allows recovery to continue.</summary>
    private bool TrySkipCorruptRange(LogCorruption corruption)
    {
        if (Tolerance == CorruptionTolerance.None)
        {
            _corruption = corruption;
            return false;
        }

        _skippedRanges.Add(corruption);
        return true;
    }

    /// <summary>Completes an interrupted reset, regardless of the other files in the folder.</summary>
    private bool FinishReset()
    {
        foreach (var name in _names)
        {
            if (!SegmentNames.TryParse(name, SegmentNames.ResetSuffix, out var first))
                continue;
            var path = $"{files.Directory}/{name}";
            if (_snapshots.Read(path, first, out var problem) is not { } snapshot)
                return FailCorrupt(CorruptionKind.BadSnapshot, path, 0, first, problem);
            LogReset.Finish(files, group, snapshot, createdTimeMs: 0);
            _names = Disk.ListFiles(files.Directory);
            break;
        }

        return true;
    }

    /// <summary>
    /// Lists the segments. First completes any interrupted swap, which determines the valid segments.
    /// </summary>
    private bool ListSegments()
    {
        if (_names.Any(static name => name.EndsWith(SegmentNames.SwapSuffix, StringComparison.Ordinal)))
        {
            _corruption = SegmentSwap.Recover(files, group);
            _names = Disk.ListFiles(files.Directory);
        }

        var sideFiles = new List<string>();
        foreach (var name in _names)
        {
            if (SegmentNames.TryParse(name, SegmentNames.LogSuffix, out var first))
                _segments.Add(NewSegment(first));
            else
                sideFiles.Add(name);
        }

        if (_corruption is not null)
            return false;
        if (_segments.Count > 0)
            return true;
        var leftOver = sideFiles.Find(static name =>
            !name.EndsWith(SegmentNames.TemporarySuffix, StringComparison.Ordinal)
            && !name.EndsWith(SegmentNames.StateSuffix, StringComparison.Ordinal)
            && !name.EndsWith(FailedSync.Suffix, StringComparison.Ordinal)
        );
        if (leftOver is null)
            return checkpoint is not { SyncedIndex.Value: > 0 } || FailLogMissing();
        return FailCorrupt(
            CorruptionKind.Missing,
            $"{files.Directory}/{leftOver}",
            0,
            LogIndex.Zero,
            "all segment files are missing, but other files of the log remain"
        );
    }

    private bool FailLogMissing() =>
        FailCorrupt(
            CorruptionKind.Missing,
            files.Directory,
            0,
            new LogIndex(1),
            "the folder is empty, but the log had fsynced entries"
        );

    private bool ReadHeaders()
    {
        for (var i = 0; i < _segments.Count; i++)
        {
            var first = _segments[i].FirstIndex;
            var path = files.PathOf(first, SegmentNames.LogSuffix);
            using var file = Disk.Open(path, DiskOpenMode.Read);
            var bytes = new byte[SegmentHeader.Length];
            var length = BlockwiseRead.Read(file, bytes, 0, out var isComplete);
            var header = SegmentHeader.TryRead(bytes.AsSpan(0, length), group, out var kind, out var problem);
            if (header is not null && header.FirstIndex != first)
                return FailCorrupt(
                    CorruptionKind.BadSegmentHeader,
                    path,
                    0,
                    first,
                    "the file's name and its header disagree"
                );
            var chainSeed = header?.ChainSeed ?? 0;
            if (header is null)
            {
                // A header is durable before the first entry is written. So a last segment with a bad header and no
                // entries was never used, unless the checkpoint shows that it had synced entries.
                var unused =
                    isComplete
                    && kind == CorruptionKind.BadSegmentHeader
                    && i == _segments.Count - 1
                    && file.Length <= SegmentHeader.Length
                    && !(checkpoint?.SyncedIndex >= first);
                if (unused)
                    return DeleteUnfinishedSegment(i);
                var corruption = new LogCorruption(kind, path, 0, first, problem);
                if (kind == CorruptionKind.BadSegmentHeader && Tolerance != CorruptionTolerance.None)
                {
                    var term = _headers.Count > 0 ? _headers[^1].PreviousTerm : Term.Zero;
                    header = new HeaderReconstruction(files, group, _segments, checkpoint).Reconstruct(
                        i,
                        file,
                        term,
                        isComplete,
                        out chainSeed
                    );
                }

                // The segment cannot be read without its header. An I/O error is reported separately, because it may be
                // transient.
                if (!isComplete)
                    (kind, problem) = (
                        CorruptionKind.UnreadableEnd,
                        $"the header cannot be read. {BlockwiseRead.Advice}"
                    );
                if (header is null)
                    return FailCorrupt(kind, path, 0, first, problem);
                _skippedRanges.Add(corruption);
            }

            var hasSnapshot = Disk.FileExists(files.PathOf(first, SegmentNames.SnapshotSuffix));
            if (
                !hasSnapshot
                && i > 0
                && i == _segments.Count - 1
                && file.Length == SegmentHeader.Length
                && !header.FollowsLostEnd
            )
                return DeleteUnfinishedSegment(i);
            _headers.Add(header);
            _segments[i] = new Segment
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

        return true;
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
    private bool DeleteUnfinishedSegment(int position)
    {
        if (position == 0 && checkpoint is { SyncedIndex.Value: > 0 })
            return FailLogMissing();
        Disk.DeleteFile(files.LogPath(_segments[position]));
        Disk.SyncDirectory(files.Directory);
        _segments.RemoveAt(position);
        return true;
    }

    /// <summary>
    /// Completes an interrupted trim. A log starts at a snapshot, so leading segments without a snapshot are leftovers,
    /// provided that the first snapshot is intact. Otherwise a segment was lost, and the remaining segments are kept so
    /// that the log can be restored.
    /// </summary>
    private bool FinishTrim()
    {
        var start = _headers.FindIndex(static header => !header.IsWithoutSnapshot);
        if (start <= 0 || _snapshots.Read(_segments[start], out _) is null)
            return true;
        for (; start > 0; start--)
        {
            Disk.DeleteFile(files.LogPath(_segments[0]));
            Disk.SyncDirectory(files.Directory);
            _segments.RemoveAt(0);
            _headers.RemoveAt(0);
        }

        return true;
    }

    /// <summary>
    /// Checks each sealed segment against the next segment's header, which records the sealed segment's synced state.
    /// </summary>
    private bool CheckContinuity()
    {
        for (var i = 1; i < _segments.Count; i++)
        {
            var (sealedSegment, next) = (_segments[i - 1], _headers[i]);
            var path = files.LogPath(sealedSegment);
            if (next.IsReconstructed)
            {
                LoadTimestamps(sealedSegment, next);
                continue;
            }

            // A rewritten segment records its own length. The next segment's header still describes the replaced file,
            // unless the next segment was created after the rewrite.
            var bytes =
                _headers[i - 1].Rewrite is { } mark && mark.NextIndex == next.FirstIndex
                    ? mark.Bytes
                    : next.PreviousBytes;
            if (bytes != sealedSegment.WrittenBytes && next.PreviousBytes != sealedSegment.WrittenBytes)
            {
                var position = Math.Min(bytes, sealedSegment.WrittenBytes);
                var problem = $"the segment should have {bytes} bytes, but has {sealedSegment.WrittenBytes}";
                if (
                    !TrySkipCorruptRange(
                        new LogCorruption(CorruptionKind.Missing, path, position, sealedSegment.FirstIndex, problem)
                    )
                )
                    return false;
            }

            if (next.BaseOffset < sealedSegment.BaseOffset || next.PreviousTerm < sealedSegment.PreviousTerm)
            {
                return FailCorrupt(
                    CorruptionKind.BadSegmentHeader,
                    files.LogPath(_segments[i]),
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

        return true;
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
            _rewrittenTerms.AddRange(content.Epochs.Rows);
        }

        segment.CopyTimestamps(content);
    }

    /// <summary>
    /// Reads the first segment's snapshot, which is required, and the newest readable snapshot, which shortens the
    /// replay.
    /// </summary>
    private bool ReadSnapshots()
    {
        for (var i = _segments.Count - 1; i >= 0; i--)
        {
            var segment = _segments[i];
            if (i == 0 && segment.FirstIndex.Value == 1)
                break;
            if (_latestSnapshot is not null && i > 0)
                continue;
            var snapshot = _snapshots.TryRead(segment, out var kind, out var problem);
            segment.HasSnapshot = snapshot is not null;
            _latestSnapshot ??= snapshot;
            if (snapshot is not null || i > 0)
                continue;

            // After a read error, the log opens only if a later snapshot provides the state.
            var path = files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix);
            if (kind == CorruptionKind.UnreadableEnd && _latestSnapshot is not null)
                kind = CorruptionKind.BadSnapshot;
            if (kind != CorruptionKind.BadSnapshot)
                return FailCorrupt(kind, path, 0, segment.FirstIndex, problem);
            if (!TrySkipCorruptRange(new LogCorruption(kind, path, 0, segment.FirstIndex, problem)))
                return false;
            if (_latestSnapshot is null)
                _unreadEnd = segment.FirstIndex;
        }

        // When a segment is lost, its snapshot may be needed to restore the log.
        if (_skippedRanges.Count == 0)
            DeleteOrphanFiles();
        return true;
    }

    /// <summary>Deletes temporary and orphaned files left by a crash.</summary>
    private void DeleteOrphanFiles()
    {
        var deleted = OrphanFiles.Delete(files, _names, _segments);

        // The process may have crashed between creating a file and syncing the folder. The checkpoint proves that its
        // segment's name is durable, so after a clean shutdown thousands of logs open without an fsync.
        if (deleted || (_segments.Count > 0 && checkpoint?.SegmentFirstIndex != _segments[^1].FirstIndex))
            Disk.SyncDirectory(files.Directory);
    }

    /// <summary>Scans the segments after the latest snapshot, and truncates a torn tail.</summary>
    private bool ScanToEnd()
    {
        if (_segments.Count == 0)
            return true;
        _epochs = _latestSnapshot?.Epochs ?? EpochsBefore(_segments[0]);
        if (_latestSnapshot is { } snapshot)
        {
            _configurations.AddRange(snapshot.Configurations);

            // A snapshot that was taken before a repair may lack the terms that begin in the repaired range.
            if (_rewrittenTerms.Count > 0)
                _epochs = _epochs.WithEarlierStarts(_rewrittenTerms.Where(row => row.StartIndex <= snapshot.LastIndex));
        }

        var first = _latestSnapshot is null
            ? 0
            : _segments.FindIndex(segment => segment.FirstIndex == _latestSnapshot.LastIndex + 1);
        for (var i = first; i < _segments.Count - 1; i++)
        {
            using var shared = files.Acquire(_segments[i]);
            if (!ScanSealed(_segments[i], _segments[i + 1], _headers[i + 1], shared.File))
                return false;
        }

        var last = _segments[^1];
        _active = new SharedFile(last, Disk.Open(files.LogPath(last), DiskOpenMode.ReadWrite));
        var scan = new LastSegmentRecovery(files, last, options, checkpoint, pool, Tolerance)
        {
            HasFailed = HasFailed,
            BeforeTruncatingCorruptTail = BeforeTruncatingCorruptTail,
        };
        var isValid = scan.Run(_active.File);
        (_content, _corruption, _bytesTruncated) = (scan.Content, scan.Corruption, scan.BytesTruncated);
        _skippedRanges.AddRange(scan.SkippedRanges);
        _hasDiscardedTail = scan.HasDiscardedTail;
        if (_hasDiscardedTail)
            SidecarFile.Progress.Delete(files);
        if (isValid || Tolerance != CorruptionTolerance.None || _corruption is { Kind: CorruptionKind.UnreadableEnd })
            LoadEpochsAndConfigurations(_content, last, _active.File);
        if (!isValid)
            return false;
        if (scan.LostEnd is { } end)
            ContinueAfterLostTail(end);
        _epochs = _epochs.TrimmedTo(_segments[0].FirstIndex - 1);
        return true;
    }

    /// <summary>
    /// Builds the initial epoch table without a snapshot, from the previous term in the first segment's header.
    /// </summary>
    private static EpochTable EpochsBefore(Segment first) =>
        first.FirstIndex.Value == 1
            ? EpochTable.Empty
            : EpochTable.Empty.With(first.PreviousTerm, first.FirstIndex - 1, first.BaseOffset);

    private bool ScanSealed(Segment segment, Segment next, SegmentHeader nextHeader, IDiskFile file)
    {
        if (Tolerance == CorruptionTolerance.None)
        {
            var content = SegmentScan.LoadContent(files, pool, options, segment, file, useIndexFiles: true);
            if (
                content.LastIndex + 1 != next.FirstIndex
                || (content.Chain != nextHeader.PreviousChain && !segment.IsRewritten)
            )
            {
                return FailCorrupt(
                    CorruptionKind.BadEntry,
                    files.LogPath(segment),
                    content.Bytes,
                    content.LastIndex,
                    "the next segment is not contiguous with this segment"
                );
            }

            LoadEpochsAndConfigurations(content, segment, file);
            return true;
        }

        var end = new SparseRow(next.FirstIndex, next.BaseOffset, segment.WrittenBytes, nextHeader.PreviousChain);
        var terms = SegmentScan.LoadIndexFiles(files, segment)?.Epochs ?? EpochTable.Empty;
        LoadEpochsAndConfigurations(
            SegmentScan.LoadWhole(files, pool, options, segment, file, end, terms, _skippedRanges),
            segment,
            file
        );
        if (next.PreviousTerm > _epochs.LastTerm)
            _epochs = _epochs.With(next.PreviousTerm, next.FirstIndex - 1, next.BaseOffset);
        return true;
    }

    /// <summary>
    /// Starts a new segment at the log's former end, so that the lost indexes and offsets are never reused. Otherwise,
    /// consumers that had read the lost records would skip the new records.
    /// </summary>
    private void ContinueAfterLostTail(in LogCheckpoint end)
    {
        // _content is not null: the last segment has just been scanned.
        var (lost, content) = (_segments[^1], _content!);
        var header = new SegmentHeader
        {
            Group = group,
            FirstIndex = end.SyncedIndex + 1,
            BaseOffset = end.EndOffset,
            PreviousTerm = end.Term,
            PreviousChain = end.Chain,
            CreatedTimeMs = Math.Max(0, content.LastAppendTimeMs),
            PreviousBytes = lost.WrittenBytes,
            PreviousMaxTimestampMs = content.MaxTimestampMs,
            PreviousLastAppendMs = content.LastAppendTimeMs,
            PreviousLastUntimedMs = content.LastUntimedMs,
            IsWithoutSnapshot = true,
            FollowsLostEnd = true,
        };
        var next = NewSegment(header);
        var file = Disk.Open(files.LogPath(next), DiskOpenMode.OpenOrCreate);
        // _active is not null: the file was opened to scan the last segment.
        _active!.Dispose();
        _active = new SharedFile(next, file);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Length];
        header.Write(bytes);
        file.SetLength(0);
        file.Write(bytes, 0);
        FailedSync.Sync(Disk, files.LogPath(next), file);
        Disk.SyncDirectory(files.Directory);
        lost.Index = null;
        if (end.Term > _epochs.LastTerm)
            _epochs = _epochs.With(end.Term, end.SyncedIndex, end.EndOffset);
        _content = new SegmentContent(next);
        next.Index = _content.Index;
        _segments.Add(next);
        _headers.Add(header);
    }

    /// <summary>Adds the terms and configurations a segment holds.</summary>
    private void LoadEpochsAndConfigurations(SegmentContent content, Segment segment, IDiskFile file)
    {
        foreach (var row in content.Epochs.Rows)
        {
            if (row.Term < _epochs.LastTerm)
            {
                throw new LogCorruptException(
                    new LogCorruption(
                        CorruptionKind.BadEntry,
                        files.Directory,
                        0,
                        row.StartIndex,
                        $"term {row.Term} begins after term {_epochs.LastTerm}"
                    )
                );
            }

            _epochs = _epochs.With(row.Term, row.StartIndex, row.StartOffset);
        }

        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        foreach (var position in content.ConfigurationPositions)
        {
            BlockwiseRead.Read(file, bytes, position, out _);
            var header = EntryHeader.Read(bytes);
            var payload = new byte[
                Math.Max(0, Math.Min(header.PayloadLength, content.Bytes - position - EntryHeader.Length))
            ];
            var length = BlockwiseRead.Read(file, payload, position + EntryHeader.Length, out _);
            if (
                length != header.PayloadLength
                || header.Kind != EntryKind.Configuration
                || header.PayloadProblem(payload) is not null
                || !EntryHeader.PassesUnchainedCheck(bytes, segment.ChainSeed)
            )
            {
                _unreadEnd = LogIndex.Max(_unreadEnd, content.LastIndex + 1);
                if (Tolerance != CorruptionTolerance.None)
                    continue;
                throw new LogCorruptException(
                    new LogCorruption(
                        CorruptionKind.BadEntry,
                        files.LogPath(segment),
                        position,
                        segment.FirstIndex,
                        "a configuration entry is corrupt"
                    )
                );
            }

            _configurations.Add(new ConfigurationEntry(header.Index, payload));
        }
    }

    /// <summary>
    /// Checks the log against the checkpoint. A shorter or different log means that synced data was lost.
    /// </summary>
    private void VerifyCheckpoint()
    {
        if (checkpoint is not { SyncedIndex.Value: > 0 } synced || _content is null || _hasDiscardedTail)
            return;

        // The checkpointed entries have been trimmed. A trim deletes segments without waiting for the next checkpoint.
        if (synced.SyncedIndex < _segments[0].FirstIndex - 1)
            return;
        var term =
            synced.SyncedIndex == _segments[0].FirstIndex - 1
                ? _segments[0].PreviousTerm
                : _epochs.TermAt(synced.SyncedIndex);
        var isSamePlace =
            _content.LastIndex == synced.SyncedIndex && _segments[^1].FirstIndex == synced.SegmentFirstIndex;
        // A repair starts a new CRC chain, so a rewritten segment need not match the checkpoint's CRC.
        var isSame = !isSamePlace || _content.Chain == synced.Chain || _segments[^1].IsRewritten;

        // The term of a skipped corrupt entry may be unknown.
        var isSameTerm =
            term == synced.Term
            || _skippedRanges.Exists(corruption =>
                corruption.Index <= synced.SyncedIndex && synced.SyncedIndex < corruption.NextIndex
            );
        if (_content.LastIndex >= synced.SyncedIndex && isSameTerm && isSame)
            return;
        FailCorrupt(
            CorruptionKind.Missing,
            files.LogPath(_segments[^1]),
            _content.Bytes,
            _content.LastIndex + 1,
            $"the log had been fsynced up to index {synced.SyncedIndex} of term {synced.Term}, but now ends at {_content.LastIndex}"
        );
    }

    private static Segment NewSegment(LogIndex first) =>
        new()
        {
            FirstIndex = first,
            BaseOffset = Offset.Zero,
            PreviousTerm = Term.Zero,
            CreatedTimeMs = 0,
        };

    private static Segment NewSegment(SegmentHeader header) =>
        new()
        {
            FirstIndex = header.FirstIndex,
            BaseOffset = header.BaseOffset,
            PreviousTerm = header.PreviousTerm,
            CreatedTimeMs = header.CreatedTimeMs,
            ChainSeed = header.ChainSeed,
            WrittenBytes = SegmentHeader.Length,
            FileBytes = SegmentHeader.Length,
        };
}

using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>
/// Scans a log's last segment and truncates a torn tail. A bad entry that had been synced is corruption, which either
/// fails recovery or is skipped (docs/internals/log-format.md, Torn tail or corruption).
/// </summary>
internal sealed class LastSegmentRecovery(
    SegmentFiles files,
    Segment segment,
    LogOptions options,
    LogCheckpoint? checkpoint,
    PayloadPool pool,
    CorruptionTolerance tolerance
)
{
    // The point up to which the log is known to have been synced.
    private LogCheckpoint? _synced = checkpoint;

    // The start of each term, taken from an index file that covers more bytes than the segment has.
    private EpochTable _terms = EpochTable.Empty;
    private bool _isIndexLoaded;

    /// <summary>
    /// True if this log had an I/O error earlier in this process. Writing the failed-fsync marker may have failed too.
    /// </summary>
    public bool HasFailed { get; init; }

    /// <inheritdoc cref="LogServices.BeforeTruncatingCorruptTail"/>
    public Action<LogCorruption>? BeforeTruncatingCorruptTail { get; init; }

    public SegmentContent Content { get; private set; } = new(segment);

    /// <summary>The size of the truncated torn tail; 0 if only preallocated zeros were removed.</summary>
    public long BytesTruncated { get; private set; }

    /// <summary>The corruption that prevents using the log; null if none.</summary>
    public LogCorruption? Corruption { get; private set; }

    /// <summary>The skipped corrupt ranges, in log order.</summary>
    public List<LogCorruption> SkippedRanges { get; } = [];

    /// <summary>The log's former end, if the tail is lost and the log continues after it; otherwise null.</summary>
    public LogCheckpoint? LostEnd { get; private set; }

    /// <summary>True if a lost tail was truncated.</summary>
    public bool HasDiscardedTail { get; private set; }

    private IDisk Disk => files.Disk;

    /// <summary>The length that the checkpoint proves durable. A repair may have moved the entries since.</summary>
    private long SyncedBytes =>
        _synced is { } synced && synced.SegmentFirstIndex == segment.FirstIndex && !segment.IsRewritten
            ? synced.Position
            : 0;

    /// <summary>
    /// True if neither the segment's header nor any entry is readable. The header was synced before the first entry, so
    /// this is not a torn write, and other replicas must resend the entries.
    /// </summary>
    private bool IsLostWithHeader =>
        segment.HasLostHeader
        && Content.LastIndex < segment.FirstIndex
        && tolerance != CorruptionTolerance.ContinueAfterLostTail;

    /// <summary>Scans the file. Returns false on corruption that is not tolerated.</summary>
    public bool Run(IDiskFile file)
    {
        var path = files.LogPath(segment);
        var length = segment.WrittenBytes;
        if (SegmentScan.LoadIndexFiles(files, segment) is { } indexed)
            (Content, _isIndexLoaded) = (indexed, true);
        if (Content.Bytes > length && !TryDiscardIndex(length))
            return false;
        var isKnownSynced = Content.Bytes == length && _synced?.SyncedIndex >= Content.LastIndex;
        while (true)
        {
            var (outcome, reader) = SegmentScan.Extend(Content, file, pool, length, options);
            using (reader)
            {
                if (outcome == ReadStep.Bad && !IsTorn(file, reader, length))
                {
                    if (!TrySkipCorruptRange(file, reader, length))
                        return false;
                    if (LostEnd is null && !HasDiscardedTail)
                        continue;
                }

                break;
            }
        }

        if (
            tolerance != CorruptionTolerance.None
            && (_synced?.SyncedIndex > Content.LastIndex || IsLostWithHeader)
            && !TryAcceptLostTail("the entries end here")
        )
            return false;

        // If the log continues after a lost tail, keep the corrupt bytes: they may still be useful for data recovery.
        var end = LostEnd is null ? Content.Bytes : length;
        if (HasDiscardedTail)
            DeleteIndexFiles();
        if (length > end)
            file.SetLength(end);

        // After a process crash, readable data may exist only in the page cache. Sync it, because it counts as durable
        // from here on.
        var hasSyncFailed = HasFailed || FailedSync.IsMarked(Disk, path);
        if (hasSyncFailed && !FailedSync.TryWriteAgain(file, end, SyncedBytes, out var unreadable))
            return IsUnreadable(Content.End with { Position = unreadable });
        if (!isKnownSynced || hasSyncFailed)
            FailedSync.Sync(Disk, path, file);
        if (hasSyncFailed)
            FailedSync.Clear(Disk, path);
        segment.Index = Content.Index;
        segment.WrittenBytes = segment.LogicalBytes = segment.FileBytes = end;
        segment.CopyTimestamps(Content);
        segment.FirstTimestampMs = SegmentScan.FirstTimestamp(file, segment, Content.Bytes);
        return true;
    }

    /// <summary>
    /// Handles an index file that covers more bytes than the segment has. Only its end position and its terms are used.
    /// </summary>
    private bool TryDiscardIndex(long length)
    {
        if (tolerance == CorruptionTolerance.None)
        {
            return FailCorrupt(
                CorruptionKind.Missing,
                length,
                segment.FirstIndex,
                $"{Content.Bytes} bytes had been fsynced, but the file has only {length}"
            );
        }

        if (!(_synced?.SyncedIndex >= Content.LastIndex))
            _synced = new LogCheckpoint(
                Content.LastIndex,
                segment.FirstIndex,
                Content.Bytes,
                Content.Chain,
                Content.EndOffset,
                Content.LastTerm
            );
        _terms = Content.Epochs;
        Content = new SegmentContent(segment);
        return true;
    }

    /// <summary>True if there is no evidence that the bad entry was ever synced.</summary>
    private bool IsTorn(IDiskFile file, SegmentReader reader, long length)
    {
        var bad = Content.End; // the scan stopped after the last intact entry
        if (reader.IsUnsupported)
            return FailCorrupt(CorruptionKind.UnsupportedFormat, bad.Position, bad.Index, reader.Problem);
        if (_synced is { } synced && synced.SyncedIndex >= bad.Index)
            return FailCorrupt(
                CorruptionKind.BadEntry,
                bad.Position,
                bad.Index,
                reader.Problem + "; the recovery checkpoint shows that the entry had been fsynced"
            );

        // A tail that contains only zeros may be unused preallocated space.
        var isBlank = TornTailScan.IsBlank(file, bad.Position, length);
        var hasUnreadable = false;
        var proof = isBlank
            ? null
            : TornTailScan.FindFsyncEvidence(file, bad, Content.LastTerm, segment.ChainSeed, length, out hasUnreadable);

        // Unreadable blocks also appear as zeros, so zeros prove nothing after an I/O error.
        if (proof is null && (reader.HasUnreadable || hasUnreadable))
            return IsUnreadable(bad);
        if (proof is null && !_isIndexLoaded && IndexFileCovers(bad))
            return FailCorrupt(
                CorruptionKind.BadEntry,
                bad.Position,
                bad.Index,
                reader.Problem + "; the index file shows that the entry had been fsynced"
            );
        if (isBlank)
            return true;
        BytesTruncated = length - bad.Position;
        var badEnd = bad.Position + (reader.HasEntry ? reader.Header.EntryLength : EntryHeader.Length);
        if (proof is null && !TornTailScan.HasUnwrittenPart(file, bad.Position, badEnd))
            BeforeTruncatingCorruptTail?.Invoke(
                new LogCorruption(
                    CorruptionKind.BadEntry,
                    files.LogPath(segment),
                    bad.Position,
                    bad.Index,
                    reader.Problem
                )
            );
        if (proof is null)
            return true;
        return FailCorrupt(
            CorruptionKind.BadEntry,
            bad.Position,
            bad.Index,
            $"{reader.Problem}; the entry at byte {proof} shows that the corrupt entry had been fsynced"
        );
    }

    /// <summary>Reads the index file again, because the first attempt treats a read error as a missing file.</summary>
    private bool IndexFileCovers(in SparseRow bad)
    {
        var bytes = AtomicFile.TryRead(Disk, files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix), int.MaxValue);
        return IndexFile.TryDecode(bytes, segment.FirstIndex, segment.ChainSeed)?.LastIndex >= bad.Index;
    }

    /// <summary>
    /// Skips a corrupt entry, or handles a lost tail if no intact entry follows. Returns false if that is not
    /// tolerated.
    /// </summary>
    private bool TrySkipCorruptRange(IDiskFile file, SegmentReader reader, long length)
    {
        if (
            tolerance == CorruptionTolerance.None
            || reader.IsUnsupported
            || Corruption is { Kind: CorruptionKind.UnreadableEnd }
        )
            return false;
        var bad = Content.End;
        var hasUnreadable = false;
        var nextIntact = reader.HasEntry
            ? reader.Following
            : IntactEntrySearch.Find(file, pool, bad, segment.ChainSeed, length, known: null, out hasUnreadable);
        hasUnreadable |= reader.HasUnreadable;

        // The read error may be transient, and this replica may have the only copy of the tail.
        if (nextIntact is null && hasUnreadable)
            return IsUnreadable(bad);
        if (nextIntact is not { } next)
            return TryAcceptLostTail(reader.Problem);
        SkippedRanges.Add(
            // Corruption is not null: IsTorn has set it.
            Corruption! with
            {
                NextIndex = next.Index,
                Offset = bad.Offset,
                EndOffset = next.Offset,
                MayHideConfiguration = CorruptRangeFinder.MayHideConfiguration(reader, file, bad, next),
                IsUnreadable = hasUnreadable,
                LastCertainTerm = SkippedTerms.Recover(Content, reader, file, next, _terms),
            }
        );
        (Corruption, BytesTruncated) = (null, 0);
        Content.SkipTo(next, isFound: !reader.HasEntry);
        return true;
    }

    private bool TryAcceptLostTail(string problem)
    {
        if (LostEnd is not null || HasDiscardedTail)
            return true;
        var end = Content.End;
        var corruption = new LogCorruption(
            CorruptionKind.Missing,
            files.LogPath(segment),
            end.Position,
            end.Index,
            problem
        );
        if (_synced is not { } synced || synced.SyncedIndex < end.Index)
        {
            HasDiscardedTail = IsLostWithHeader && tolerance == CorruptionTolerance.DiscardTail;
            (Corruption, BytesTruncated) = (HasDiscardedTail ? null : corruption, 0);
            return HasDiscardedTail;
        }

        Corruption = corruption with
        {
            Problem = $"{problem}, but the log had been fsynced up to index {synced.SyncedIndex}",
            NextIndex = synced.SyncedIndex + 1,
            Offset = end.Offset,
            EndOffset = synced.EndOffset,
            MayHideConfiguration = true,
        };
        if (tolerance is not (CorruptionTolerance.ContinueAfterLostTail or CorruptionTolerance.DiscardTail))
            return false;
        if (tolerance == CorruptionTolerance.ContinueAfterLostTail)
        {
            SkippedRanges.Add(Corruption);
            LostEnd = synced;
        }
        else
        {
            (HasDiscardedTail, _synced) = (true, null);
        }

        (Corruption, BytesTruncated) = (null, 0);
        return true;
    }

    /// <summary>
    /// Durably deletes the index files before the truncation, because they claim that the truncated entries were
    /// synced.
    /// </summary>
    private void DeleteIndexFiles()
    {
        files.DeleteIndexFiles(segment);
        Disk.SyncDirectory(files.Directory);
        segment.HasIndexFile = false;
    }

    private bool IsUnreadable(in SparseRow end) =>
        FailCorrupt(
            CorruptionKind.UnreadableEnd,
            end.Position,
            end.Index,
            $"the end of the log cannot be read starting at byte {end.Position}. {BlockwiseRead.Advice}"
        );

    private bool FailCorrupt(CorruptionKind kind, long position, LogIndex index, string problem)
    {
        Corruption = new LogCorruption(kind, files.LogPath(segment), position, index, problem);
        return false;
    }
}

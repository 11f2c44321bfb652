using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>
/// Recovers a log's folder after a clean shutdown, a crash or a power failure: finds the segments, scans those after
/// the latest snapshot, and compares the end of the log with the checkpoint.
/// </summary>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The log takes ownership of the open file, or Run closes it."
)]
internal sealed class LogRecovery(
    SegmentFiles files,
    RaftGroupId group,
    LogOptions options,
    LogCheckpoint? checkpoint,
    LogServices services,
    bool hasFailed,
    CorruptionTolerance tolerance
)
{
    private readonly List<LogCorruption> _skippedRanges = [];
    private readonly TermsAndConfigurations _terms = new(files, tolerance);
    private LogSnapshot? _latestSnapshot;
    private LastSegmentRecovery? _last;

    public List<Segment> Segments { get; private set; } = [];

    /// <summary>The summary of the last segment's entries; null if the log was never written.</summary>
    public SegmentContent? Content { get; private set; }

    /// <summary>The last segment's file; null if the log was never written or is corrupt.</summary>
    public SharedFile? Active { get; private set; }

    public EpochTable Epochs => _terms.Epochs;

    public List<ConfigurationEntry> Configurations => _terms.Configurations;

    /// <summary>The corruption that prevents using the log; null if none.</summary>
    public LogCorruption? Corruption { get; private set; }

    public IReadOnlyList<LogCorruption> SkippedRanges => _skippedRanges;

    public long BytesTruncated => _last?.BytesTruncated ?? 0;

    public bool HasDiscardedTail => _last?.HasDiscardedTail ?? false;

    public bool MayHideConfiguration => HasUnreadableEnd || _terms.MayHideConfiguration(_skippedRanges);

    public LogCorruption? UnreadableConfiguration => _terms.UnreadableConfiguration(_skippedRanges);

    public LogCorruption? RangeHidingTerm => _terms.RangeHidingTerm(_skippedRanges);

    /// <summary>False if strict recovery has stopped at corruption, and so may have missed any configuration.</summary>
    public bool HasReadConfigurations =>
        Corruption is null || HasUnreadableEnd || tolerance != CorruptionTolerance.None;

    public LogSnapshot? LatestSnapshot => Corruption is null ? _latestSnapshot : null;

    private bool HasUnreadableEnd => Corruption is { Kind: CorruptionKind.UnreadableEnd };

    private IDisk Disk => files.Disk;

    /// <exception cref="StorageFailedException">An I/O error. Corruption sets <see cref="Corruption"/>.</exception>
    public void Run()
    {
        var list = new SegmentListRecovery(files, group, options, checkpoint, services.Pool, tolerance, _skippedRanges);
        Segments = list.Segments;
        try
        {
            files.RevokeWalRecords();
            list.Run();
            _latestSnapshot = list.LatestSnapshot;
            if (Segments.Count == 0)
                return;
            ScanSealedSegments(list);
            ScanLastSegment();
        }
        catch (DiskException exception)
        {
            Active?.Dispose();
            throw new StorageFailedException(
                exception.Path,
                $"the log cannot be opened: {exception.Reason}",
                exception
            );
        }
        catch (LogCorruptException exception)
        {
            Corruption = exception.Corruption;
        }

        if (Corruption is not null)
        {
            Active?.Dispose();
            Active = null;
        }
    }

    private void ScanSealedSegments(SegmentListRecovery list)
    {
        var first = 0;
        if (list.LatestSnapshot is { } snapshot)
        {
            _terms.StartAfter(snapshot, list.RewrittenTerms);
            first = Segments.FindIndex(segment => segment.FirstIndex == snapshot.LastIndex + 1);
        }
        else
        {
            _terms.StartWithoutSnapshot(Segments[0]);
        }

        for (var i = first; i < Segments.Count - 1; i++)
        {
            using var shared = files.Acquire(Segments[i]);
            ScanSealed(Segments[i], Segments[i + 1], list.Headers[i + 1], shared.File);
        }
    }

    private void ScanSealed(Segment segment, Segment next, SegmentHeader nextHeader, IDiskFile file)
    {
        if (tolerance == CorruptionTolerance.None)
        {
            var content = SegmentScan.LoadContent(files, services.Pool, options, segment, file, useIndexFiles: true);
            if (
                content.LastIndex + 1 != next.FirstIndex
                || (content.Chain != nextHeader.PreviousChain && !segment.IsRewritten)
            )
            {
                throw LogCorruptException.Of(
                    CorruptionKind.BadEntry,
                    files.LogPath(segment),
                    content.Bytes,
                    content.LastIndex,
                    "the next segment is not contiguous with this segment"
                );
            }

            _terms.Add(content, segment, file);
            return;
        }

        var end = new SparseRow(next.FirstIndex, next.BaseOffset, segment.WrittenBytes, nextHeader.PreviousChain);
        var terms = SegmentScan.LoadIndexFiles(files, segment)?.Epochs ?? EpochTable.Empty;
        _terms.Add(
            SegmentScan.LoadWhole(files, services.Pool, options, segment, file, end, terms, _skippedRanges),
            segment,
            file
        );
        _terms.AddTermBefore(next);
    }

    private void ScanLastSegment()
    {
        var last = Segments[^1];
        Active = new SharedFile(last, Disk.Open(files.LogPath(last), DiskOpenMode.ReadWrite));
        var scan = new LastSegmentRecovery(files, last, options, checkpoint, services.Pool, tolerance)
        {
            HasFailed = hasFailed,
            BeforeTruncatingCorruptTail = services.BeforeTruncatingCorruptTail,
        };
        var isValid = scan.Run(Active.File);
        (_last, Content, Corruption) = (scan, scan.Content, scan.Corruption);
        _skippedRanges.AddRange(scan.SkippedRanges);
        if (scan.HasDiscardedTail)
            SidecarFile.Progress.Delete(files);
        if (isValid || tolerance != CorruptionTolerance.None || Corruption is { Kind: CorruptionKind.UnreadableEnd })
            _terms.Add(Content, last, Active.File);
        if (!isValid)
            return;
        if (scan.LostEnd is { } end)
            ContinueAfterLostTail(end);
        _terms.TrimTo(Segments[0]);
        if (!scan.HasDiscardedTail)
            VerifyCheckpoint(Content);
    }

    /// <summary>
    /// Starts a new segment at the log's former end, so that the lost indexes and offsets are never reused. Otherwise,
    /// consumers that had read the lost records would skip the new records.
    /// </summary>
    private void ContinueAfterLostTail(in LogCheckpoint end)
    {
        // Content is not null: the last segment has just been scanned.
        var (lost, content) = (Segments[^1], Content!);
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
        // Active is not null: the file was opened to scan the last segment.
        Active!.Dispose();
        Active = new SharedFile(next, file);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Length];
        header.Write(bytes);
        file.SetLength(0);
        file.Write(bytes, 0);
        FailedSync.Sync(Disk, files.LogPath(next), file);
        Disk.SyncDirectory(files.Directory);
        lost.Index = null;
        _terms.AddTermBefore(next);
        Content = new SegmentContent(next);
        next.Index = Content.Index;
        Segments.Add(next);
    }

    /// <summary>
    /// Checks the log against the checkpoint. A shorter or different log means that synced data was lost.
    /// </summary>
    private void VerifyCheckpoint(SegmentContent content)
    {
        if (checkpoint is not { SyncedIndex.Value: > 0 } synced)
            return;

        // The checkpointed entries have been trimmed. A trim deletes segments without waiting for the next checkpoint.
        if (synced.SyncedIndex < Segments[0].FirstIndex - 1)
            return;
        var term =
            synced.SyncedIndex == Segments[0].FirstIndex - 1
                ? Segments[0].PreviousTerm
                : Epochs.TermAt(synced.SyncedIndex);
        var isSamePlace =
            content.LastIndex == synced.SyncedIndex && Segments[^1].FirstIndex == synced.SegmentFirstIndex;
        // A repair starts a new CRC chain, so a rewritten segment need not match the checkpoint's CRC.
        var isSame = !isSamePlace || content.Chain == synced.Chain || Segments[^1].IsRewritten;

        // The term of a skipped corrupt entry may be unknown.
        var isSameTerm =
            term == synced.Term
            || _skippedRanges.Exists(corruption =>
                corruption.Index <= synced.SyncedIndex && synced.SyncedIndex < corruption.NextIndex
            );
        if (content.LastIndex >= synced.SyncedIndex && isSameTerm && isSame)
            return;
        throw LogCorruptException.Of(
            CorruptionKind.Missing,
            files.LogPath(Segments[^1]),
            content.Bytes,
            content.LastIndex + 1,
            $"the log had been fsynced up to index {synced.SyncedIndex} of term {synced.Term}, but now ends at {content.LastIndex}"
        );
    }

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

using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// One compaction pass over closed segments, run in blocking steps of a size that the caller chooses. Each new segment
/// atomically replaces a run of old segments, oldest first. A segment whose rewrite does not fit on the disk is left
/// for the next pass, for which the later segments may make room. Must not run on the pump.
/// </summary>
public sealed class LogRewrite : IDisposable
{
    /// <summary>Free space is checked each time the new segment (the draft) grows by this many bytes.</summary>
    private const int GrantBytes = 8 << 20;

    private readonly LogRewriter _log;
    private readonly LogIndex _end;
    private readonly EntryFilter _filter;
    private readonly long _mergeSpanMs;
    private readonly Action<LogCorruption>? _segmentSkipped;
    private readonly List<Segment> _corrupt = [];
    private SegmentMerge? _merge;
    private long _grantedBytes;
    private RewriteStatus _status;

    internal LogRewrite(
        LogRewriter log,
        LogIndex from,
        LogIndex end,
        EntryFilter filter,
        long mergeSpanMs,
        Action<LogCorruption>? segmentSkipped
    )
    {
        (_log, DoneEnd, _end, _mergeSpanMs, _segmentSkipped) = (log, from, end, mergeSpanMs, segmentSkipped);
        _filter = (in LogEntry entry, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> replacement) =>
        {
            replacement = default;
            return entry.Index < from || entry.Index >= end
                ? EntryAction.Keep
                : filter(entry, payload, out replacement);
        };
    }

    /// <summary>Bytes of old segments that were read so far.</summary>
    public long BytesRead { get; private set; }

    /// <summary>Bytes of entries that went into new segments so far.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>The space that the smallest skipped rewrite needs; null if all have fitted on the disk.</summary>
    public long? BytesNeeded { get; private set; }

    /// <summary>The exclusive end of the range that is durably rewritten or skipped.</summary>
    public LogIndex DoneEnd { get; private set; }

    /// <summary>
    /// Reads about <paramref name="bytesMax"/> bytes, at least one entry, and finishes at most one segment. After an
    /// exception the pass is over.
    /// </summary>
    /// <exception cref="LogCorruptException">
    /// An entry is corrupt, and the pass does not skip corrupt segments.
    /// </exception>
    /// <exception cref="StorageFailedException">An I/O error. It does not by itself fail the log.</exception>
    public RewriteStatus Step(long bytesMax)
    {
        using (_log.StepGate.EnterScope())
        {
            if (_status != RewriteStatus.More)
                return _status;
            _status = RewriteStatus.LogChanged;
            try
            {
                return _status = Advance(bytesMax);
            }
            catch (Exception e)
                when (e is DiskException or LogCorruptException && _merge is { } merge && !_log.Holds(merge))
            {
                // The source segments were removed during the read.
                return _status;
            }
            catch (LogCorruptException e)
                when (_segmentSkipped is not null
                    && _merge is not null
                    && e.Corruption.Kind != CorruptionKind.UnsupportedFormat
                )
            {
                // The draft holds part of the corrupt segment, so the next step starts a new draft.
                _corrupt.Add(_merge.Sources[^1]);
                EndMerge();
                _segmentSkipped(e.Corruption);
                return _status = RewriteStatus.More;
            }
            catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
            {
                return _status = RewriteStatus.NoSpace;
            }
            catch (DiskException e)
            {
                throw new StorageFailedException(e.Path, "a segment cannot be rewritten", e);
            }
            finally
            {
                if (_status != RewriteStatus.More)
                    EndMerge();
            }
        }
    }

    /// <summary>Ends the pass and deletes the unfinished draft. Waits for a running step.</summary>
    public void Dispose()
    {
        using (_log.StepGate.EnterScope())
        {
            if (_status == RewriteStatus.More)
                _status = RewriteStatus.LogChanged;
            EndMerge();
            _log.Forget(this);
        }
    }

    private RewriteStatus Advance(long bytesMax)
    {
        if (DoneEnd >= _end)
            return RewriteStatus.Done;
        if (_merge is null)
        {
            if (_log.FindClosed(DoneEnd) is not var (first, second) || first.FirstIndex >= _end)
                return RewriteStatus.LogChanged;
            if (_corrupt.Contains(first))
                return ContinueAt(second);
            if (_log.HasPendingSwap)
                return RewriteStatus.NoSpace;
            _grantedBytes = 0;
            _merge = _log.NewMerge();
            _merge.Open(first, second);
        }

        if (!_log.Holds(_merge))
            return RewriteStatus.LogChanged;
        var readBefore = BytesRead;
        do
        {
            AbandonIfTooLarge(_merge.Draft);
            if (TakeEntry(_merge))
                continue;
            if (
                _merge.Next.FirstIndex >= _end
                || _corrupt.Contains(_merge.Next)
                || !_merge.HasRoomForNext(_mergeSpanMs)
                || !HasSpaceForNext(_merge)
            )
                return Finish(_merge);
            if (_log.FindClosed(_merge.Next.FirstIndex) is not var (source, next) || source != _merge.Next)
                return RewriteStatus.LogChanged;
            _merge.Open(source, next);
        } while (BytesRead - readBefore < bytesMax);

        return RewriteStatus.More;
    }

    /// <summary>The pass reads on, because a segment without changes needs no space at all.</summary>
    private void AbandonIfTooLarge(SegmentDraft draft)
    {
        var bytes = draft.Content.Bytes;
        if (bytes < _grantedBytes || draft.IsAbandoned)
            return;
        _grantedBytes = Math.Min(bytes + GrantBytes, _log.DraftBytesMax(draft.FileBytes));
        if (bytes >= _grantedBytes)
            draft.Abandon();
    }

    /// <summary>The next segment may have nothing to remove, and must not cost the draft what it has freed.</summary>
    private bool HasSpaceForNext(SegmentMerge merge) =>
        !merge.Draft.IsAbandoned
        && merge.Draft.Content.Bytes + merge.Next.WrittenBytes < _log.DraftBytesMax(merge.Draft.FileBytes);

    private bool TakeEntry(SegmentMerge merge)
    {
        var draftBytes = merge.Draft.Content.Bytes;
        var bytes = merge.Take(_filter);
        BytesRead += bytes;
        BytesWritten += merge.Draft.Content.Bytes - draftBytes;
        return bytes > 0;
    }

    private RewriteStatus Finish(SegmentMerge merge)
    {
        merge.CloseSource();
        if (merge.HasChanges)
        {
            merge.Draft.Seal();
            if (merge.Draft.IsAbandoned)
            {
                // A write can fail below the limit, and a retry then needs a higher one.
                var bytes = Math.Max(merge.Draft.Content.Bytes, _log.DraftBytesMax());
                BytesNeeded = Math.Min(BytesNeeded ?? bytes, bytes);
            }
            else if (_log.Swap(merge) is not RewriteStatus.Done and var status)
            {
                return status;
            }
        }

        EndMerge();
        _log.ReclaimReserve();
        return ContinueAt(merge.Next);
    }

    private RewriteStatus ContinueAt(Segment next)
    {
        DoneEnd = LogIndex.Min(next.FirstIndex, _end);
        return DoneEnd < _end ? RewriteStatus.More
            : BytesNeeded is null ? RewriteStatus.Done
            : RewriteStatus.NoSpace;
    }

    private void EndMerge()
    {
        _merge?.Dispose();
        _merge = null;
    }
}

using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// Reads the last segment of a log to its end, and cuts off what was never synced whole. What had been synced and does not read back is damage, or is
/// passed over (docs/internals/log-format.md, Torn tail or corruption).
/// </summary>
internal sealed class LastSegmentRecovery(
    SegmentFiles files, Segment segment, LogOptions options, LogCheckpoint? checkpoint, PayloadPool pool, DamageTolerance tolerance)
{
    // How far the log is known to have been synced.
    private LogCheckpoint? _promised = checkpoint;

    // Which terms begin where, by an index that covers more than there is.
    private EpochTable _terms = EpochTable.Empty;

    /// <summary>The disk refused this log something in this very process, and may have refused the mark that says so too.</summary>
    public bool HasFailed { get; init; }

    /// <summary>What the segment holds.</summary>
    public SegmentContent Content { get; private set; } = new(segment);

    /// <summary>Bytes cut off that were more than room for entries.</summary>
    public long BytesCut { get; private set; }

    /// <summary>Why the log is refused; null when it is not.</summary>
    public LogDamage? Damage { get; private set; }

    /// <summary>What was passed over, in order.</summary>
    public List<LogDamage> PassedOver { get; } = [];

    /// <summary>Where the log had ended, when that is lost; null when its end is there.</summary>
    public LogCheckpoint? LostEnd { get; private set; }

    /// <summary>True when the log ends before its lost end.</summary>
    public bool HasGivenUpEnd { get; private set; }

    private IDisk Disk => files.Disk;

    /// <summary>Scans the file; false when the log is damaged.</summary>
    public bool Run(IDiskFile file)
    {
        var path = files.LogPath(segment);
        var length = segment.WrittenBytes;
        Content = SegmentScan.LoadHints(files, segment) ?? Content;
        if (Content.Bytes > length && !ForgetHints(length)) return false;
        var isKnownSynced = Content.Bytes == length && _promised?.SyncedIndex >= Content.LastIndex;
        while (true)
        {
            var (outcome, reader) = SegmentScan.Extend(Content, file, pool, length, options);
            using (reader)
            {
                if (outcome == ReadStep.Bad && !IsTorn(file, reader, length))
                {
                    if (!PassOver(file, reader, length)) return false;
                    if (LostEnd is null && !HasGivenUpEnd) continue;
                }

                break;
            }
        }

        if (tolerance != DamageTolerance.None && _promised?.SyncedIndex > Content.LastIndex && !LoseEnd("the log ends here")) return false;

        // What cannot be read may still be of use to somebody, so it stays where the log goes on behind it.
        var end = LostEnd is null ? Content.Bytes : length;
        if (HasGivenUpEnd) ForgetIndex();
        if (length > end) file.SetLength(end);

        // What a kill left in the page cache reads back, but may not be on disk yet; from here on it counts as synced.
        var hasSyncFailed = HasFailed || FailedSync.IsMarked(Disk, path);
        if (hasSyncFailed) FailedSync.WriteAgain(file, end);
        if (!isKnownSynced || hasSyncFailed) FailedSync.Sync(Disk, path, file);
        if (hasSyncFailed) FailedSync.Clear(Disk, path);
        segment.Index = Content.Index;
        segment.WrittenBytes = segment.LogicalBytes = segment.FileBytes = end;
        (segment.MaxTimestampMs, segment.LastAppendTimeMs, segment.LastUntimedMs) = (Content.MaxTimestampMs, Content.LastAppendTimeMs, Content.LastUntimedMs);
        segment.FirstTimestampMs = SegmentScan.FirstTimestamp(file, segment, Content.Bytes);
        return true;
    }

    /// <summary>The index covers more than there is: it only says where the segment had ended.</summary>
    private bool ForgetHints(long length)
    {
        if (tolerance == DamageTolerance.None)
        {
            return Damaged(
                DamageKind.Missing, length, segment.FirstIndex, $"{Content.Bytes} bytes had been synced, and there are {length}");
        }

        if (!(_promised?.SyncedIndex >= Content.LastIndex))
            _promised = new LogCheckpoint(Content.LastIndex, segment.FirstIndex, Content.Bytes, Content.Chain, Content.EndOffset, Content.LastTerm);
        _terms = Content.Epochs;
        Content = new SegmentContent(segment);
        return true;
    }

    /// <summary>True when nothing shows that the entry the scan stopped at had ever been synced.</summary>
    private bool IsTorn(IDiskFile file, SegmentReader reader, long length)
    {
        var bad = Content.End; // the scan notes every sound entry, so this is where it stopped
        if (reader.IsUnsupported) return Damaged(DamageKind.UnsupportedFormat, bad.Position, bad.Index, reader.Problem);
        if (_promised is { } promise && promise.SyncedIndex >= bad.Index)
            return Damaged(DamageKind.BadEntry, bad.Position, bad.Index, reader.Problem + "; the checkpoint says that it had been synced");

        // Room for entries that never came.
        var isBlank = TornTailScan.IsBlank(file, bad.Position, length);
        var proof = isBlank ? null : TornTailScan.FindProof(file, bad, Content.LastTerm, segment.ChainSeed, length);

        // What a disk does not give back reads as zeros here, which say nothing.
        if (proof is null && reader.HasUnreadable) return IsUnreadable(bad);
        if (isBlank) return true;
        BytesCut = length - bad.Position;
        if (proof is null) return true;
        return Damaged(
            DamageKind.BadEntry, bad.Position, bad.Index,
            $"{reader.Problem}; the entry at byte {proof} states that it had been synced");
    }

    /// <summary>Goes on behind an entry that had been synced and does not read back; false when that is not allowed, or nothing is behind.</summary>
    private bool PassOver(IDiskFile file, SegmentReader reader, long length)
    {
        if (tolerance == DamageTolerance.None || reader.IsUnsupported || Damage is { Kind: DamageKind.UnreadableEnd }) return false;
        var bad = Content.End;
        var behind = reader.HasEntry ? reader.Following : SoundEntrySearch.Find(file, pool, bad, segment.ChainSeed, length, known: null);

        // A disk that gives nothing back may do so after a while. By then others must not have got the same offsets.
        if (behind is null && reader.HasUnreadable && tolerance == DamageTolerance.GoesOnBehindEnd) return IsUnreadable(bad);
        if (behind is not { } next) return LoseEnd(reader.Problem);
        PassedOver.Add(Damage! with // set by whoever found it
        {
            NextIndex = next.Index,
            Offset = bad.Offset,
            EndOffset = next.Offset,
            MayHideConfiguration = DamageSurvey.MayHideConfiguration(reader, file, bad, next),
        });
        (Damage, BytesCut) = (null, 0);
        SkippedTerms.Note(Content, reader, file, next, _terms);
        Content.SkipTo(next, isFound: !reader.HasEntry);
        return true;
    }

    private bool LoseEnd(string problem)
    {
        if (LostEnd is not null || HasGivenUpEnd) return true;
        var end = Content.End;
        var damage = new LogDamage(DamageKind.Missing, files.LogPath(segment), end.Position, end.Index, problem);
        if (_promised is not { } promise || promise.SyncedIndex < end.Index)
        {
            Damage = damage;
            return false;
        }

        Damage = damage with
        {
            Problem = $"{problem}, and had been synced to index {promise.SyncedIndex}",
            NextIndex = promise.SyncedIndex + 1,
            Offset = end.Offset,
            EndOffset = promise.EndOffset,
            MayHideConfiguration = true,
        };
        if (tolerance is not (DamageTolerance.GoesOnBehindEnd or DamageTolerance.GivesUpEnd)) return false;
        if (tolerance == DamageTolerance.GoesOnBehindEnd)
        {
            PassedOver.Add(Damage);
            LostEnd = promise;
        }
        else
        {
            (HasGivenUpEnd, _promised) = (true, null);
        }

        (Damage, BytesCut) = (null, 0);
        return true;
    }

    /// <summary>It vouches for what is about to be cut off, so it goes first, durably.</summary>
    private void ForgetIndex()
    {
        Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix));
        Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix));
        Disk.SyncDirectory(files.Directory);
        segment.HasIndexFile = false;
    }

    private bool IsUnreadable(in SparseRow end) =>
        Damaged(DamageKind.UnreadableEnd, end.Position, end.Index, "the end of the log cannot be read");

    private bool Damaged(DamageKind kind, long position, LogIndex index, string problem)
    {
        Damage = new LogDamage(kind, files.LogPath(segment), position, index, problem);
        return false;
    }
}

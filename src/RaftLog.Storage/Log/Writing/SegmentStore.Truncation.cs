using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log.Writing;

/// <content>The changes that remove entries from the end of the log: truncation and reset.</content>
internal sealed partial class SegmentStore
{
    /// <summary>The start of the deleted segment that followed the active segment.</summary>
    private SparseRow _afterActive;

    /// <summary>
    /// Durably removes the entries at and after an index, before any replacement entries are written.
    /// </summary>
    public void Truncate(TruncateOperation truncate)
    {
        InvalidateCheckpoint(truncate.From - 1);
        while (Active.FirstIndex > truncate.From)
            DeleteLastSegment();
        var active = Active;
        Invariant.Check(active == truncate.Active);
        if (_file is null)
            Reopen(active, truncate);
        var content = new TruncationScan(files, _pool, options.Current).Of(
            active,
            File.File,
            Content,
            truncate.From,
            truncate.EndOffset
        );
        if (content.EndOffset != truncate.EndOffset || content.LastIndex >= truncate.From)
        {
            throw LogCorruptException.Of(
                CorruptionKind.BadEntry,
                files.LogPath(active),
                content.Bytes,
                truncate.From,
                $"the entries to keep end at offset {content.EndOffset}, not {truncate.EndOffset}"
            );
        }

        var firstTimestampMs = SegmentScan.FirstTimestamp(File.File, active, content.Bytes);

        // Publish the new length before truncating. A reader would otherwise mistake the shorter file for corruption.
        lock (state.Gate)
        {
            (active.Index, active.WrittenBytes) = (content.Index, content.Bytes);
            state.Rewrites++;
        }

        if (content.MayHaveHole || active.HasLostHeader)
            PersistIndexForHole(active, content);
        else
            files.DeleteIndexDurably(active);
        File.File.SetLength(content.Bytes);
        active.FileBytes = content.Bytes;
        SyncFile(File.File, files.LogPath(active));
        lock (state.Gate)
        {
            _content = content;
            state.Rebuilt.RemoveAll(rebuilt => rebuilt.Segment == active);
            active.FirstTimestampMs = firstTimestampMs;
            AddPending(active, content);
            WrittenIndex = SyncedIndex = content.LastIndex;
        }

        RecordSynced();
    }

    /// <summary>Discards every segment and restarts the log after a snapshot.</summary>
    public void Reset(ResetOperation reset)
    {
        InvalidateCheckpoint(LogIndex.Zero);
        files.SetActive(null);
        (_file, _content) = (null, null);
        foreach (var segment in _created)
            files.Forget(segment);
        _created.Clear();
        var createdTimeMs = reset.Next.CreatedTimeMs;
        files.CreateDirectory();
        var path = files.PathOf(reset.Next.FirstIndex, SegmentNames.ResetSuffix);
        WholeFile.Replace(Disk, path, reset.Snapshot.Encode(group), sync: true);
        Disk.SyncDirectory(files.Directory);
        LogReset.Finish(files, group, reset.Snapshot, createdTimeMs);
        reset.Next.HasSnapshot = reset.Snapshot.LastIndex > LogIndex.Zero;
        Open(reset.Next, LogReset.HeaderOf(group, reset.Snapshot, createdTimeMs).ChainSeed);
        lock (state.Gate)
        {
            WrittenIndex = SyncedIndex = reset.Snapshot.LastIndex;
            if (state.Segments[0] == reset.Next)
                state.DiskEnd = reset.Next.FirstIndex;
        }

        RecordSynced();
    }

    /// <summary>
    /// Invalidates the node's checkpoint, so that recovery after a crash does not expect the entries that are about to
    /// be dropped.
    /// </summary>
    private void InvalidateCheckpoint(LogIndex newLastIndex)
    {
        lock (state.Gate)
            state.Synced = null;
        services.Checkpoint?.Forget(group, newLastIndex);
    }

    private void Reopen(Segment segment, TruncateOperation truncate)
    {
        _file = new SharedFile(segment, Disk.Open(files.LogPath(segment), DiskOpenMode.ReadWrite));
        files.SetActive(_file);
        EpochTable terms;
        lock (state.Gate)
            terms = state.Epochs.TruncatedFrom(truncate.From);
        _content =
            SegmentScan.LoadIndexFiles(files, segment) is { } hints && hints.Bytes == segment.WrittenBytes
                ? hints
                : SegmentScan.LoadWhole(
                    files,
                    _pool,
                    options.Current,
                    segment,
                    _file.File,
                    _afterActive with
                    {
                        Position = segment.WrittenBytes,
                    },
                    terms
                );
    }

    /// <summary>
    /// Deletes the last segment durably before the previous segment is modified, so that a crash leaves a prefix of the
    /// segments.
    /// </summary>
    private void DeleteLastSegment()
    {
        SidecarFile.Progress.Delete(files);
        var last = Active;
        _afterActive = last.Start;
        files.Forget(last);
        files.SetActive(null);
        (_file, _content) = (null, null);
        Disk.DeleteFile(files.PathOf(last.FirstIndex, SegmentNames.LogSuffix));
        files.DeleteIndexFiles(last);
        Disk.DeleteFile(files.PathOf(last.FirstIndex, SegmentNames.SnapshotSuffix));
        Disk.SyncDirectory(files.Directory);
        _created.RemoveAt(_created.Count - 1);
    }

    /// <summary>
    /// Writes an index of the retained part, which may have corrupt ranges. The truncation removes the later entries
    /// that prove those ranges were synced. Without the index as proof, recovery would mistake the corrupt ranges for a
    /// torn tail and truncate acknowledged entries.
    /// </summary>
    private void PersistIndexForHole(Segment segment, SegmentContent content)
    {
        if (File.File.Length < content.Bytes)
            File.File.SetLength(content.Bytes);
        SyncFile(File.File, files.LogPath(segment));
        files.WriteIndex(segment, EncodedIndex.Of(segment, content), durably: true);
    }

    /// <summary>
    /// Recomputes the segment's size and timestamps from its written content plus the pending entries. The caller must
    /// hold the log's lock.
    /// </summary>
    private void AddPending(Segment segment, SegmentContent content)
    {
        segment.LogicalBytes = content.Bytes;
        segment.CopyTimestamps(content);
        var nextSegment = Array.Find(state.Segments, other => other.FirstIndex > segment.FirstIndex);
        for (var i = Math.Max(0, state.Tail.FindIndex(content.LastIndex + 1)); i < state.Tail.Count; i++)
        {
            ref readonly var entry = ref state.Tail[i];
            if (nextSegment is not null && entry.Index >= nextSegment.FirstIndex)
                break;
            segment.TrackAppend(entry);
        }
    }
}

using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>Writes and deletes a segment's offset index and time index, which always change together.</summary>
internal static class SegmentIndexFiles
{
    internal static EncodedIndex Encode(Segment segment, SegmentContent content) =>
        new(
            TimeIndexFile.Encode(segment.FirstIndex, segment.ChainSeed, content.Index.TimeRows),
            content.ToIndexFile(segment).Encode()
        );

    internal static bool TryWriteIndex(this SegmentFiles files, Segment segment, EncodedIndex index, bool durably)
    {
        try
        {
            files.WriteIndex(segment, index, durably);
            return true;
        }
        catch (DiskException exception) when (exception.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            return false;
        }
    }

    internal static void WriteIndex(this SegmentFiles files, Segment segment, EncodedIndex index, bool durably)
    {
        segment.HasIndexFile = true;
        WholeFile.Replace(
            files.Disk,
            files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix),
            index.Time,
            durably
        );
        WholeFile.Replace(
            files.Disk,
            files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix),
            index.Offset,
            durably
        );
        if (durably)
            files.Disk.SyncDirectory(files.Directory);
    }

    /// <summary>
    /// Durably deletes the index files before a truncation, because they claim that the covered bytes were synced.
    /// </summary>
    internal static void DeleteIndexDurably(this SegmentFiles files, Segment segment)
    {
        if (!segment.HasIndexFile)
            return;
        files.DeleteIndexFiles(segment);
        files.Disk.SyncDirectory(files.Directory);
        segment.HasIndexFile = false;
    }

    internal static void DeleteIndexFiles(this SegmentFiles files, Segment segment)
    {
        files.Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix));
        files.Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix));
    }
}

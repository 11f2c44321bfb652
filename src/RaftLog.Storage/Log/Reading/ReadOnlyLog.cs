using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// Reads the intact entries of a log that is not open, such as one in quarantine. It runs no recovery and changes no
/// file.
/// </summary>
public static class ReadOnlyLog
{
    /// <inheritdoc cref="PartitionLog.ReadEntries"/>
    /// <remarks>A segment with a corrupt header, and everything after the last entry, read as corrupt ranges.</remarks>
    public static LogReadStatus ReadEntries(
        IDisk disk,
        string directory,
        RaftGroupId group,
        PayloadPool pool,
        LogIndex from,
        LogIndex last,
        long bytesMax,
        EntryLease into
    )
    {
        using var files = new SegmentFiles(disk, directory);
        try
        {
            if (ListSegments(files, group) is not [var first, ..] segments)
                return LogReadStatus.Empty;
            var state = new LogState { Segments = segments, DiskEnd = new LogIndex(long.MaxValue) };
            state.StartAt(first);
            return new LogReader(state, files, new LiveOptions(new LogOptions()), pool).ReadEntries(
                from,
                last,
                bytesMax,
                into
            );
        }
        catch (DiskException e)
        {
            throw new StorageFailedException(e.Path, "the log cannot be read", e);
        }
    }

    /// <summary>
    /// True if an fsync of the log in <paramref name="directory"/> failed and the log has not been reopened since.
    /// Earlier writes may be lost, even if they can still be read from the page cache.
    /// </summary>
    public static bool HasFailedSync(IDisk disk, string directory)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var last = disk.ListFiles(directory)
            .Where(static name => name.EndsWith(SegmentNames.LogSuffix, StringComparison.Ordinal))
            .Max(StringComparer.Ordinal);
        return last is not null && FailedSync.IsMarked(disk, $"{directory}/{last}");
    }

    private static Segment[] ListSegments(SegmentFiles files, RaftGroupId group)
    {
        var segments = new List<Segment>();
        foreach (var name in files.Disk.ListFiles(files.Directory))
        {
            if (!SegmentNames.TryParse(name, SegmentNames.LogSuffix, out var first))
                continue;
            using var file = files.Disk.Open(files.PathOf(first, SegmentNames.LogSuffix), DiskOpenMode.Read);
            if (SegmentHeader.TryRead(file, group, out _, out _) is not { } header || header.FirstIndex != first)
                continue;
            segments.Add(
                new Segment
                {
                    FirstIndex = first,
                    BaseOffset = header.BaseOffset,
                    PreviousTerm = header.PreviousTerm,
                    CreatedTimeMs = header.CreatedTimeMs,
                    ChainSeed = header.ChainSeed,
                    WrittenBytes = file.Length,
                }
            );
        }

        return [.. segments.OrderBy(static segment => segment.FirstIndex)];
    }
}

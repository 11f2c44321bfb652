using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log;

/// <summary>
/// Replaces source segments with their rewritten segment. The durable file <c>N.swap</c> is the commit point. Once it
/// exists, the old segments are obsolete, and recovery completes the swap after a crash.
/// </summary>
internal static class SegmentSwap
{
    private static readonly string[] VoidSuffixes =
    [
        SegmentNames.LogSuffix,
        SegmentNames.IndexSuffix,
        SegmentNames.TimeIndexSuffix,
        SegmentNames.SnapshotSuffix,
        SegmentNames.SwapSuffix,
    ];

    /// <summary>Commits and completes the swap of a sealed draft. May be retried after a failure.</summary>
    public static void Execute(SegmentFiles files, LogIndex first, LogIndex next)
    {
        var (draft, swap) = (
            files.PathOf(first, SegmentNames.DraftSuffix),
            files.PathOf(first, SegmentNames.SwapSuffix)
        );
        if (files.Disk.FileExists(draft))
            files.Disk.Rename(draft, swap);
        Finish(files, first, next);
    }

    /// <summary>Completes any swap that was committed before a crash.</summary>
    /// <returns>The corruption that prevents this; null on success.</returns>
    public static LogCorruption? Recover(SegmentFiles files, RaftGroupId group)
    {
        foreach (var name in files.Disk.ListFiles(files.Directory))
        {
            var path = $"{files.Directory}/{name}";
            if (!SegmentNames.TryParse(name, SegmentNames.SwapSuffix, out var first) || !files.Disk.FileExists(path))
                continue;
            if (Examine(files.Disk, path, group, first, out var next) is { } corruption)
                return corruption;
            Finish(files, first, next);
        }

        return null;
    }

    private static LogCorruption? Examine(IDisk disk, string path, RaftGroupId group, LogIndex first, out LogIndex next)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var header = SegmentHeader.TryRead(file, group, out var kind, out var problem);
        next = header?.Rewrite?.NextIndex ?? first;
        if (header is null)
            return new LogCorruption(kind, path, 0, first, problem);
        return header.FirstIndex == first && header.Rewrite?.Bytes == file.Length
            ? null
            : new LogCorruption(
                CorruptionKind.BadSegmentHeader,
                path,
                0,
                first,
                "the file's name or length and its header disagree"
            );
    }

    private static void Finish(SegmentFiles files, LogIndex first, LogIndex next)
    {
        var (disk, swap) = (files.Disk, files.PathOf(first, SegmentNames.SwapSuffix));

        // The .swap file must be durable before any old file is deleted.
        disk.SyncDirectory(files.Directory);
        if (!disk.FileExists(swap))
            return;
        disk.DeleteFile(files.PathOf(first, SegmentNames.IndexSuffix));
        disk.DeleteFile(files.PathOf(first, SegmentNames.TimeIndexSuffix));
        foreach (var name in disk.ListFiles(files.Directory))
        {
            if (
                Array.Exists(VoidSuffixes, suffix =>
                    SegmentNames.TryParse(name, suffix, out var index) && index > first && index < next
                )
            )
                disk.DeleteFile($"{files.Directory}/{name}");
        }

        // Sync before the rename, so that no old segment can outlive the .swap file.
        disk.SyncDirectory(files.Directory);
        disk.Rename(swap, files.PathOf(first, SegmentNames.LogSuffix));
        disk.SyncDirectory(files.Directory);
    }
}

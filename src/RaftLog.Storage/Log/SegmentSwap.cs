using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// Gives a rewritten segment the place of those it was made of. The durable name <c>N.swap</c> is the decision: from then on the old segments are void, and
/// a crash only means that recovery does the rest.
/// </summary>
internal static class SegmentSwap
{
    private static readonly string[] VoidSuffixes =
    [
        SegmentNames.LogSuffix, SegmentNames.IndexSuffix, SegmentNames.TimeIndexSuffix, SegmentNames.SnapshotSuffix, SegmentNames.SwapSuffix,
    ];

    /// <summary>Takes a sealed draft all the way. After a failure it may be called again.</summary>
    public static void CarryOut(SegmentFiles files, LogIndex first, LogIndex next)
    {
        var (draft, swap) = (files.PathOf(first, SegmentNames.DraftSuffix), files.PathOf(first, SegmentNames.SwapSuffix));
        if (files.Disk.FileExists(draft)) files.Disk.Rename(draft, swap);
        Finish(files, first, next);
    }

    /// <summary>Finishes what was decided before a crash.</summary>
    /// <returns>Why that cannot be done; null when nothing is left to do.</returns>
    public static LogDamage? Recover(SegmentFiles files, RaftGroupId group)
    {
        foreach (var name in files.Disk.ListFiles(files.Directory))
        {
            var path = $"{files.Directory}/{name}";
            if (!SegmentNames.TryParse(name, SegmentNames.SwapSuffix, out var first) || !files.Disk.FileExists(path)) continue;
            if (Examine(files.Disk, path, group, first, out var next) is { } damage) return damage;
            Finish(files, first, next);
        }

        return null;
    }

    private static LogDamage? Examine(IDisk disk, string path, RaftGroupId group, LogIndex first, out LogIndex next)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var header = SegmentHeader.TryRead(file, group, out var kind, out var problem);
        next = header?.Rewrite?.NextIndex ?? first;
        if (header is null) return new LogDamage(kind, path, 0, first, problem);
        return header.FirstIndex == first && header.Rewrite?.Bytes == file.Length
            ? null
            : new LogDamage(DamageKind.BadSegmentHeader, path, 0, first, "the file's name or length and its header disagree");
    }

    private static void Finish(SegmentFiles files, LogIndex first, LogIndex next)
    {
        var (disk, swap) = (files.Disk, files.PathOf(first, SegmentNames.SwapSuffix));

        // The decision is durable before anything is deleted for it.
        disk.SyncDirectory(files.Directory);
        if (!disk.FileExists(swap)) return;
        disk.DeleteFile(files.PathOf(first, SegmentNames.IndexSuffix));
        disk.DeleteFile(files.PathOf(first, SegmentNames.TimeIndexSuffix));
        foreach (var name in disk.ListFiles(files.Directory))
        {
            if (Array.Exists(VoidSuffixes, suffix => SegmentNames.TryParse(name, suffix, out var index) && index > first && index < next))
                disk.DeleteFile($"{files.Directory}/{name}");
        }

        // No old segment is left once the decision has lost its name.
        disk.SyncDirectory(files.Directory);
        disk.Rename(swap, files.PathOf(first, SegmentNames.LogSuffix));
        disk.SyncDirectory(files.Directory);
    }
}

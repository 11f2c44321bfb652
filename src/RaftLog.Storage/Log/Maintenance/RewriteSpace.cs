using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Decides how large the draft of a compaction may become (ADR 0042). The draft of an ordinary segment may take the
/// last free space, and the disk reserve. Only segments from before the limit on their size need more.
/// </summary>
internal static class RewriteSpace
{
    /// <summary>A draft of this size is written so quickly that it may take all free space on any volume.</summary>
    private const int SmallBytes = 8 << 20;

    /// <summary>Returns the limit for a draft that already has some bytes on the disk. Blocks.</summary>
    internal static long DraftBytesMax(IDisk disk, LogServices services, long draftBytes)
    {
        var space = disk.GetSpace();
        if (!space.IsKnown)
            return long.MaxValue;
        var (free, rule) = (space.Free + draftBytes, FreeSpaceRule.For(services.FreeDiskBytesMin, space.Total));
        var reserved = Math.Max(0, services.Reserve?.AvailableTo(ReservePriority.Command) ?? 0);

        // A merged segment can exceed the limit by a quarter, and by one batch.
        var ordinary = 3 * FreeSpaceRule.CompactedSegmentBytesMax(space.Total) / 2;

        // A large draft must not stop the produces of a disk that accepts them.
        var spare = free - (free < rule.ResumeBytes ? rule.ExhaustedBytes : rule.ResumeBytes);
        return Math.Max(Math.Max(spare, Math.Min(SmallBytes, free)), Math.Min(ordinary, free + reserved));
    }

    /// <summary>A repair frees nothing, so its copy must leave the disk accepting produces. Blocks.</summary>
    internal static bool FitsRepair(IDisk disk, LogServices services, long bytes)
    {
        var space = disk.GetSpace();
        return !space.IsKnown
            || space.Free - bytes >= FreeSpaceRule.For(services.FreeDiskBytesMin, space.Total).ResumeBytes;
    }
}

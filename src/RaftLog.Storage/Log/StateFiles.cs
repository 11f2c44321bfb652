using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// What a group's state came to at some entry of the log's last segment, in the form of a snapshot. Two files take turns, so that a truncation
/// rarely leaves none.
/// </summary>
/// <remarks>
/// They are hints: never synced, and void unless the log holds the entry of that index and term. Where it does, everything before is the same too
/// (log matching, Raft §5.3), whatever was truncated, lost or installed since. One writer at a time.
/// </remarks>
internal sealed class StateFiles(SegmentFiles files, RaftGroupId group)
{
    private static readonly string[] Names = ["1" + SegmentNames.StateSuffix, "2" + SegmentNames.StateSuffix];

    private readonly Lock _writing = new();
    private int _next;

    /// <summary>Writes the state over the older of the two. What the disk refuses costs the next start some reading.</summary>
    public void Write(LogSnapshot snapshot)
    {
        lock (_writing)
        {
            try
            {
                WholeFile.Replace(files.Disk, $"{files.Directory}/{Names[_next]}", snapshot.Encode(group), sync: false);
                _next = 1 - _next;
            }
            catch (DiskException)
            {
                // A hint, as said.
            }
        }
    }

    /// <summary>Deletes both files. The caller syncs the folder.</summary>
    public void Delete()
    {
        foreach (var name in Names) files.Disk.DeleteFile($"{files.Directory}/{name}");
    }

    /// <summary>The newest state that <paramref name="fits"/>; null when there is none.</summary>
    public LogSnapshot? ReadNewest(Func<LogSnapshot, bool> fits)
    {
        LogSnapshot? newest = null;
        for (var i = 0; i < Names.Length; i++)
        {
            if (TryRead(Names[i]) is not { } found || !fits(found) || found.LastIndex <= (newest?.LastIndex ?? LogIndex.Zero)) continue;
            newest = found;
            _next = 1 - i;
        }

        return newest;
    }

    private LogSnapshot? TryRead(string name)
    {
        try
        {
            return WholeFile.TryRead(files.Disk, $"{files.Directory}/{name}") is { } bytes ? LogSnapshot.TryDecode(bytes, group, out _) : null;
        }
        catch (DiskException)
        {
            return null;
        }
    }
}

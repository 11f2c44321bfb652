using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log;

/// <summary>
/// Snapshots of a group's state at an entry within the active segment. Two files are written alternately, so that a
/// truncation rarely invalidates both.
/// </summary>
/// <remarks>
/// The files are hints: never synced, and valid only if the log holds an entry with the same index and term. All
/// earlier entries then match too (log matching, Raft §5.3), despite any truncation, data loss or snapshot installation
/// since. One writer at a time.
/// </remarks>
internal sealed class StateFiles(SegmentFiles files, RaftGroupId group)
{
    private static readonly string[] Names = ["1" + SegmentNames.StateSuffix, "2" + SegmentNames.StateSuffix];

    private readonly IoLock _writing = new();
    private int _next;

    /// <summary>Overwrites the older of the two files. An I/O error only lengthens the next replay.</summary>
    public void Write(LogSnapshot snapshot)
    {
        using (_writing.EnterScope())
        {
            try
            {
                WholeFile.Replace(files.Disk, $"{files.Directory}/{Names[_next]}", snapshot.Encode(group), sync: false);
                _next = 1 - _next;
            }
            catch (DiskException)
            {
                // Ignore the error: without this file, the next replay only takes longer.
            }
        }
    }

    /// <summary>Deletes both files. The caller syncs the folder.</summary>
    public void Delete()
    {
        foreach (var name in Names)
            files.Disk.DeleteFile($"{files.Directory}/{name}");
    }

    /// <summary>The newest state that <paramref name="fits"/>; null when there is none.</summary>
    public LogSnapshot? ReadNewest(Func<LogSnapshot, bool> fits)
    {
        LogSnapshot? newest = null;
        for (var i = 0; i < Names.Length; i++)
        {
            if (
                TryRead(Names[i]) is not { } found
                || !fits(found)
                || found.LastIndex <= (newest?.LastIndex ?? LogIndex.Zero)
            )
                continue;
            newest = found;
            _next = 1 - i;
        }

        return newest;
    }

    private LogSnapshot? TryRead(string name)
    {
        try
        {
            return WholeFile.TryRead(files.Disk, $"{files.Directory}/{name}") is { } bytes
                ? LogSnapshot.TryDecode(bytes, group, out _)
                : null;
        }
        catch (DiskException)
        {
            return null;
        }
    }
}

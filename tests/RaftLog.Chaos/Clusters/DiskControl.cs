using System.Diagnostics;
using RaftLog.Storage.Disks;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// What the disk itself takes at the moment: times of a run mean little on a disk that is busy with something else.
/// </summary>
internal static class DiskControl
{
    private const int Syncs = 200;
    private const int WriteBytes = 4096;

    /// <summary>The times of fdatasync after 4 KiB were appended to a file in <paramref name="folder"/>.</summary>
    internal static List<TimeSpan> Measure(string folder)
    {
        const string Name = "disk-control";
        var disk = new PosixDisk(folder);
        var times = new List<TimeSpan>(Syncs);
        using (var file = disk.Open(Name, DiskOpenMode.OpenOrCreate))
        {
            var bytes = new byte[WriteBytes];
            for (var i = 0; i < Syncs; i++)
            {
                file.Write(bytes, (long)i * WriteBytes);
                var clock = Stopwatch.StartNew();
                file.SyncData();
                times.Add(clock.Elapsed);
            }
        }

        disk.DeleteFile(Name);
        return times;
    }
}

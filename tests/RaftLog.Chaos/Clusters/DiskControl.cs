using System.Diagnostics;
using RaftLog.Storage.Disks;

namespace RaftLog.Chaos.Clusters;

/// <summary>Measures baseline disk latency, because a run's timings mean little on a busy disk.</summary>
internal static class DiskControl
{
    private const int Syncs = 200;
    private const int WriteBytes = 4096;

    /// <summary>Measures fdatasync latency after 4 KiB appends to a file in <paramref name="folder"/>.</summary>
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

using System.Diagnostics;
using RaftLog.Storage.Disks;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>Control measurement of current disk latency: 4 KiB appends, each fsynced.</summary>
internal static class DiskControl
{
    /// <summary>Above this control latency, a run measures the disk more than the system.</summary>
    internal const double GoodMsMax = 1;

    internal static double MedianMs(string directory, int appends = 200)
    {
        const int BlockBytes = 4096;
        var name = $"control-{Guid.NewGuid():N}";
        var disk = new PosixDisk(directory);
        var block = new byte[BlockBytes];
        var times = new double[appends];
        using (var file = disk.Open(name, DiskOpenMode.OpenOrCreate))
        {
            for (var i = 0; i < appends; i++)
            {
                file.Write(block, (long)i * BlockBytes);
                var start = Stopwatch.GetTimestamp();
                file.SyncData();
                times[i] = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
            }
        }

        disk.DeleteFile(name);
        Array.Sort(times);
        return times[appends / 2];
    }
}

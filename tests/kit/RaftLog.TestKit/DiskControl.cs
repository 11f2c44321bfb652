using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.TestKit;

/// <summary>Measures baseline disk latency on Linux, because a run's timings mean little on a busy disk.</summary>
internal static class DiskControl
{
    /// <summary>Above this median, a run measures the disk more than the system.</summary>
    internal const double GoodMsMax = 1;

    private const int Appends = 200;
    private const int AppendBytes = 4096;

    internal static double MedianMs(string folder) => Measure(folder).Order().ElementAt(Appends / 2).TotalMilliseconds;

    /// <summary>Measures fdatasync latency after 4 KiB appends to a file in <paramref name="folder"/>.</summary>
    internal static List<TimeSpan> Measure(string folder)
    {
        var path = Path.Combine(folder, $"control-{Guid.NewGuid():N}");
        using var file = File.OpenHandle(
            path,
            FileMode.CreateNew,
            FileAccess.Write,
            options: FileOptions.DeleteOnClose
        );
        var (block, times) = (new byte[AppendBytes], new List<TimeSpan>(Appends));
        for (long i = 0; i < Appends; i++)
        {
            RandomAccess.Write(file, block, i * AppendBytes);
            var start = Stopwatch.GetTimestamp();
            if (SyncData(file) != 0)
                throw new IOException($"fdatasync of {path} failed: {Marshal.GetLastPInvokeErrorMessage()}");
            times.Add(Stopwatch.GetElapsedTime(start));
        }

        return times;
    }

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SyncData(SafeFileHandle file);
}

using System.Globalization;

namespace RaftLog.Chaos;

/// <summary>Reads a process's use of resources from /proc.</summary>
internal static class ProcessUsage
{
    internal static long ResidentBytes(int process) => StatusOf(process, "VmRSS:") << 10;

    internal static long PeakResidentBytes(int process) => StatusOf(process, "VmHWM:") << 10;

    internal static int Threads(int process) => (int)StatusOf(process, "Threads:");

    internal static int Descriptors(int process) => Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;

    private static long StatusOf(int process, string field)
    {
        var line = File.ReadLines($"/proc/{process}/status")
            .First(each => each.StartsWith(field, StringComparison.Ordinal));
        return long.Parse(
            line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
            CultureInfo.InvariantCulture
        );
    }
}

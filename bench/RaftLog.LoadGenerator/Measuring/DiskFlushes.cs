using System.Globalization;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>Counts completed disk flushes from /proc/diskstats, including those caused by other processes.</summary>
internal static class DiskFlushes
{
    private const int NameField = 2;
    private const int FlushesField = 18;

    internal static long Count() =>
        File.ReadLines("/proc/diskstats")
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(static fields => fields.Length > FlushesField && Directory.Exists($"/sys/block/{fields[NameField]}"))
            .Sum(static fields => long.Parse(fields[FlushesField], CultureInfo.InvariantCulture));
}

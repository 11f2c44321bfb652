using System.Text;

namespace RaftLog.Storage.Disks;

/// <summary>
/// Reads Linux's count of dirty pages. Above a threshold, Linux throttles every thread that writes to a file, on any
/// disk.
/// </summary>
/// <param name="path">
/// The kernel's counter file, which tests replace. If it is missing, no pressure is reported.
/// </param>
internal sealed class DirtyPages(string path = "/proc/vmstat")
{
    private const int BytesMax = 16 * 1024;

    /// <summary>
    /// True once the background writeback threshold is reached. Linux throttles writers only halfway between that
    /// threshold and the dirty limit, so polling several times a second gives enough warning. Never waits for a disk.
    /// </summary>
    public bool IsAboveThreshold() => TryRead(path, out var waiting, out var limit) && waiting >= limit;

    /// <summary>
    /// Reads the number of dirty and writeback pages, and the background threshold. Returns false if the counters are
    /// unavailable.
    /// </summary>
    internal static bool TryRead(string path, out long waiting, out long limit)
    {
        (waiting, limit) = (0, 0);
        try
        {
            using var file = File.OpenHandle(path);
            Span<byte> counters = stackalloc byte[BytesMax];
            counters = counters[..RandomAccess.Read(file, counters, 0)];
            waiting = Find(counters, "nr_dirty ") + Find(counters, "nr_writeback ");
            limit = Find(counters, "nr_dirty_background_threshold ");
            return limit > 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static long Find(ReadOnlySpan<byte> counters, string name)
    {
        Span<byte> line = stackalloc byte[name.Length + 1];
        line[0] = (byte)'\n';
        Encoding.ASCII.GetBytes(name, line[1..]);
        var at = counters.IndexOf(line);
        if (at < 0)
            return 0;
        var number = counters[(at + line.Length)..];
        var end = number.IndexOf((byte)'\n');
        return long.TryParse(end < 0 ? number : number[..end], out var value) ? value : 0;
    }
}

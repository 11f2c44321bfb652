using System.Globalization;
using System.Runtime.InteropServices;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>
/// Keeps a virtual machine's free memory mapped. A balloon driver returns each free huge page to the host. That stalls
/// the disk for half a second at a time, and the page faults that follow cost more than the measured work.
/// </summary>
internal static partial class FreeMemory
{
    private const int Page = 4096;
    private const int HugePage = 2 << 20;
    private const int PagesPerPipe = 256;
    private const int CloseOnExec = 0x80000;
    private const int SetPipeSize = 1031;

    /// <summary>More than the page cache of the largest run.</summary>
    private const long BytesMax = 32L << 30;

    /// <summary>Stays in huge pages, for the systems that use them.</summary>
    private const long SparedBytes = 256 << 20;

    private enum Advice
    {
        DontNeed = 4,
        Free = 8,
        HugePages = 14,
        NoHugePages = 15,
    }

    /// <summary>Touches each free huge page, and pins its first small page until this process exits.</summary>
    internal static unsafe void KeepMapped()
    {
        var pages = Math.Clamp(ReadFreeBytes() - SparedBytes, 0, BytesMax) / HugePage;
        var huge = (byte*)NativeMemory.AlignedAlloc((nuint)(pages * HugePage), HugePage);
        var pipe = stackalloc int[2];
        for (var i = 0; i < pages; i++, huge += HugePage)
        {
            _ = madvise(huge, HugePage, Advice.HugePages);
            for (var at = 0; at < HugePage; at += Page)
                huge[at] = 1;

            // The first call splits the huge page, so that the second frees its parts at once.
            _ = madvise(huge + Page, HugePage - Page, Advice.Free);
            _ = madvise(huge + Page, HugePage - Page, Advice.DontNeed);
            _ = madvise(huge, HugePage, Advice.NoHugePages);

            // A page in a pipe cannot be moved, so memory compaction cannot join the huge page again.
            if (
                i % PagesPerPipe == 0
                && (pipe2(pipe, CloseOnExec) != 0 || fcntl(pipe[1], SetPipeSize, PagesPerPipe * Page) < 0)
            )
                return;
            _ = vmsplice(pipe[1], [(nint)huge, Page], 1, 0);
        }
    }

    /// <summary>Sums the free blocks of a huge page or more. Each column of the file doubles the block size.</summary>
    private static long ReadFreeBytes() =>
        File.ReadLines("/proc/buddyinfo")
            .SelectMany(static zone =>
                zone.Split(' ', StringSplitOptions.RemoveEmptyEntries)[4..]
                    .Select(static (count, order) => (Count: count, Bytes: (long)Page << order))
            )
            .Where(static blocks => blocks.Bytes >= HugePage)
            .Sum(static blocks => long.Parse(blocks.Count, CultureInfo.InvariantCulture) * blocks.Bytes);

    [LibraryImport("libc")]
    private static unsafe partial int madvise(byte* address, nuint length, Advice advice);

    [LibraryImport("libc")]
    private static unsafe partial int pipe2(int* ends, int flags);

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command, int value);

    [LibraryImport("libc")]
    private static partial nint vmsplice(int pipe, ReadOnlySpan<nint> ranges, nuint count, uint flags);
}

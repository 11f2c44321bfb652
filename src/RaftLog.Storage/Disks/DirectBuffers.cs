using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace RaftLog.Storage.Disks;

/// <summary>
/// The process's aligned buffers for direct I/O on Linux. The pool grows to the number of concurrent writers, which the
/// flusher threads bound. Thread-safe.
/// </summary>
/// <remarks>
/// The buffers are parts of transparent huge pages, and therefore physically contiguous. A virtual disk may process
/// each scattered 4 KiB page separately, which halves its bandwidth.
/// </remarks>
internal static unsafe class DirectBuffers
{
    internal const int BufferBytes = 1 << 20;

    private const int HugePageBytes = 2 << 20;
    private const string HugePageSetting = "/sys/kernel/mm/transparent_hugepage/enabled";

    private static readonly ConcurrentStack<nint> Idle = new();

    /// <summary>False if the kernel has no transparent huge pages.</summary>
    internal static bool AreContiguous { get; } = HasHugePages();

    /// <summary>Returns the address of <see cref="BufferBytes"/> uninitialized bytes.</summary>
    internal static nint Rent()
    {
        if (Idle.TryPop(out var buffer))
            return buffer;
        var page = (nint)NativeMemory.AlignedAlloc(HugePageBytes, HugePageBytes);
        _ = PosixCalls.MAdvise(page, HugePageBytes, PosixCalls.AdviceHugePage);
        for (var offset = BufferBytes; offset < HugePageBytes; offset += BufferBytes)
            Idle.Push(page + offset);
        return page;
    }

    internal static void Return(nint buffer) => Idle.Push(buffer);

    private static bool HasHugePages()
    {
        try
        {
            return !File.ReadAllText(HugePageSetting).Contains("[never]", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}

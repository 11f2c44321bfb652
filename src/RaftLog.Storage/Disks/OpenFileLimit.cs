using System.Runtime.InteropServices;

namespace RaftLog.Storage.Disks;

/// <summary>The process's limit on open files (<c>RLIMIT_NOFILE</c>).</summary>
public static partial class OpenFileLimit
{
    private const int LinuxResource = 7;

    /// <summary>
    /// Raises the soft limit to the hard limit. The .NET runtime and the JVM do so at their start, but a native
    /// executable does not.
    /// </summary>
    /// <returns>The resulting limit; null if the system is not 64-bit Linux or the limit cannot be read.</returns>
    public static ulong? Raise()
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || GetLimit(LinuxResource, out var limit) != 0)
            return null;
        return limit.Soft < limit.Hard && SetLimit(LinuxResource, limit with { Soft = limit.Hard }) == 0
            ? limit.Hard
            : limit.Soft;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}

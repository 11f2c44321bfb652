using System.Globalization;

namespace RaftLog.TestKit.Processes;

/// <summary>Reads a process's use of resources from Linux's /proc.</summary>
internal static class ProcessUsage
{
    private const double TicksPerSecond = 100; // USER_HZ, the same on every Linux that .NET runs on

    internal static long ResidentBytes(int process) => StatusOf(process, "VmRSS:") << 10;

    /// <summary>The highest resident memory since the process started, or since <see cref="ResetPeak"/>.</summary>
    internal static long PeakResidentBytes(int process) => StatusOf(process, "VmHWM:") << 10;

    /// <summary>The resident pages of mapped files, such as the executable, which the kernel can drop.</summary>
    internal static long MappedFileBytes(int process) => StatusOf(process, "RssFile:") << 10;

    internal static void ResetPeak(int process) => File.WriteAllText($"/proc/{process}/clear_refs", "5");

    internal static int Threads(int process) => (int)StatusOf(process, "Threads:");

    internal static int Descriptors(int process) => Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;

    /// <summary>User and system time so far.</summary>
    internal static double CpuSeconds(int process) => CpuSecondsIn(File.ReadAllText($"/proc/{process}/stat"));

    /// <summary>The CPU time so far of HotSpot's JIT compiler threads; 0 for a process that is not a JVM.</summary>
    internal static double JitSeconds(int process) =>
        ThreadFiles(process, "stat")
            .Where(static stat => stat.Contains(" CompilerThre", StringComparison.Ordinal))
            .Sum(CpuSecondsIn);

    /// <summary>The voluntary and involuntary context switches so far of the threads that are still running.</summary>
    internal static long ContextSwitches(int process) =>
        ThreadFiles(process, "status")
            .SelectMany(static status => status.Split('\n'))
            .Where(static line => line.Contains("ctxt_switches:", StringComparison.Ordinal))
            .Sum(ValueOf);

    private static long StatusOf(int process, string field) =>
        ValueOf(
            File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith(field, StringComparison.Ordinal))
        );

    private static long ValueOf(string line) =>
        Number(line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1]);

    private static IEnumerable<string> ThreadFiles(int process, string name) =>
        Directory
            .EnumerateDirectories($"/proc/{process}/task")
            .Select(thread =>
            {
                try
                {
                    return File.ReadAllText(Path.Combine(thread, name));
                }
                catch (IOException)
                {
                    return ""; // The thread has exited since it was listed.
                }
            });

    private static double CpuSecondsIn(string stat)
    {
        // The name, in parentheses, may contain spaces, so fields are counted after it.
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return (Number(fields[11]) + Number(fields[12])) / TicksPerSecond;
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}

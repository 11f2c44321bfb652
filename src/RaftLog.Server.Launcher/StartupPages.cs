using System.Globalization;
using System.Runtime.InteropServices;

namespace RaftLog.Server.Launcher;

/// <summary>
/// Removes the executable's read-only data from the resident set. The native runtime reads about 15 MB of it at
/// startup and never again (ADR 0011). The kernel maps a page again if it is needed later.
/// </summary>
internal static partial class StartupPages
{
    private const int AdviceDontNeed = 4;

    /// <summary>Does nothing on other systems than Linux, or if <c>/proc</c> cannot be read.</summary>
    internal static void Release()
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessPath is not { } executable)
            return;
        try
        {
            foreach (var (start, end) in UnmodifiedMappings(File.ReadAllLines("/proc/self/smaps"), executable))
                _ = MAdvise(start, end - start, AdviceDontNeed);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The pages stay resident.
        }
    }

    /// <summary>
    /// Finds the read-only mappings of a file that have no modified pages, in memory or in swap. The loader and the
    /// runtime write relocations and a stack cookie into the others, and releasing those would discard the changes.
    /// </summary>
    /// <param name="smaps">The lines of <c>/proc/self/smaps</c>.</param>
    /// <param name="path">The mapped file.</param>
    internal static IEnumerable<(nuint Start, nuint End)> UnmodifiedMappings(IEnumerable<string> smaps, string path)
    {
        (nuint, nuint)? candidate = null;
        var hasAnonymousPages = true;
        foreach (var line in smaps)
        {
            switch (line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            {
                case [var range, var permissions, _, _, _, .. var file] when range.Split('-') is [var start, var end]:
                    var matches = permissions == "r--p" && file.FirstOrDefault() == path;
                    (candidate, hasAnonymousPages) = (matches ? (Address(start), Address(end)) : null, true);
                    break;
                case ["Anonymous:", "0", _]:
                    hasAnonymousPages = false;
                    break;
                case ["Swap:", "0", _] when !hasAnonymousPages && candidate is { } mapping:
                    yield return mapping;
                    break;
            }
        }
    }

    private static nuint Address(string hex) =>
        nuint.Parse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int MAdvise(nuint address, nuint length, int advice);
}

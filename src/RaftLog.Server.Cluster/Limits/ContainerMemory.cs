using System.Globalization;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>The memory limit of the process's cgroup or job object, as the .NET runtime has found it.</summary>
internal static class ContainerMemory
{
    /// <summary>
    /// Returns the limit, or null if there is none. The runtime caps its heap at 75 % of the container limit, so the
    /// result is derived from the heap limit. An explicitly configured heap limit is treated in the same way.
    /// </summary>
    internal static long? ReadLimit() => ReadHeapLimit() / 3 * 4;

    private static long? ReadHeapLimit()
    {
        if (GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") is long limit and > 0)
            return limit;

        // The native runtime ignores a value with the prefix 0x, although the documentation of .NET writes it that way.
        if (Environment.GetEnvironmentVariable("DOTNET_GCHeapHardLimit") is not ['0', 'x' or 'X', .. var digits])
            return null;
        return
            long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out limit) && limit > 0
            ? limit
            : null;
    }
}

using System.Globalization;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>
/// The standard Prometheus process metrics that the .NET library omits or names differently. They let generic
/// dashboards and alerts work for a broker.
/// </summary>
internal static class ProcessMetrics
{
    private const string Descriptors = "/proc/self/fd";
    private const string Limits = "/proc/self/limits";

    /// <summary>Adds the series that this operating system supports.</summary>
    internal static void Register(MetricFactory factory, CollectorRegistry registry)
    {
        var resident = factory.CreateGauge("process_resident_memory_bytes", "Resident memory size in bytes.");
        registry.BeforeScrape(() => resident.Set(Environment.WorkingSet));
        if (!Directory.Exists(Descriptors))
            return;

        var open = factory.CreateGauge("process_open_fds", "Number of open file descriptors.");
        registry.BeforeScrape(() => open.Set(CountDescriptors()));
        if (ReadDescriptorsMax(Limits) is { } max)
            factory.CreateGauge("process_max_fds", "Maximum number of open file descriptors.").Set(max);
    }

    /// <summary>Counts open descriptors, excluding the one used to list the directory.</summary>
    private static int CountDescriptors() => Directory.EnumerateFileSystemEntries(Descriptors).Count() - 1;

    /// <summary>
    /// Returns the soft limit, which .NET raises to the hard limit at startup, or null if it cannot be read.
    /// </summary>
    internal static double? ReadDescriptorsMax(string limits)
    {
        const string Name = "Max open files";
        if (!File.Exists(limits))
            return null; // as in sandboxes that show only a part of /proc
        if (
            File.ReadLines(limits).FirstOrDefault(static line => line.StartsWith(Name, StringComparison.Ordinal))
            is not { } line
        )
            return null;
        var soft = line[Name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        if (soft == "unlimited")
            return double.PositiveInfinity;
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out var max) ? max : null;
    }
}

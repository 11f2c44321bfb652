using System.Globalization;

namespace RaftLog.LoadGenerator.Witness;

/// <summary>One broker's resource usage during a load.</summary>
/// <param name="CpuSeconds">User and system time.</param>
/// <param name="BytesWritten">Bytes that it caused to be written to the disk.</param>
/// <param name="Syncs">The number of fsyncs.</param>
/// <param name="NetworkBytes">Bytes over the loopback device, of all processes.</param>
internal readonly record struct ThirdBrokerCost(double CpuSeconds, long BytesWritten, long Syncs, long NetworkBytes)
{
    internal static ThirdBrokerCost Read(int processId, long syncs) =>
        new(
            Measuring.ProcessUsage.Read([processId]).CpuSeconds,
            Field($"/proc/{processId}/io", "write_bytes:", 0),
            syncs,
            Field("/proc/net/dev", "lo:", 0)
        );

    internal ThirdBrokerCost Since(in ThirdBrokerCost before) =>
        new(
            CpuSeconds - before.CpuSeconds,
            BytesWritten - before.BytesWritten,
            Syncs - before.Syncs,
            NetworkBytes - before.NetworkBytes
        );

    private static long Field(string file, string row, int column)
    {
        var line = File.ReadLines(file)
            .First(text => text.TrimStart().StartsWith(row, StringComparison.Ordinal))
            .TrimStart();
        return long.Parse(
            line[row.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[column],
            CultureInfo.InvariantCulture
        );
    }
}

using System.Text;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Reporting;

/// <summary>The results table: one row per system and workload, with the median and range over rounds.</summary>
internal static class MeasurementTable
{
    private static readonly (string Name, Func<Measurement, double> Value)[] Columns =
    [
        ("MB/s", static m => m.MegabytesPerSecond),
        ("records/s", static m => m.RecordsPerSecond),
        ("p50 ms", static m => m.Latency?.P50Ms ?? double.NaN),
        ("p99 ms", static m => m.Latency?.P99Ms ?? double.NaN),
        ("p99.9 ms", static m => m.Latency is { P999Ms: > 0 } latency ? latency.P999Ms : double.NaN),
        ("max ms", static m => m.Latency is { MaxMs: > 0 } latency ? latency.MaxMs : double.NaN),
        ("neighbour's p50 ms", static m => m.NeighbourLatency?.P50Ms ?? double.NaN),
        ("neighbour's p99 ms", static m => m.NeighbourLatency?.P99Ms ?? double.NaN),
        ("CPU s/GB", static m => m.CpuSecondsPerGigabyte),
        ("CPU us/record", static m => m.CpuMicrosecondsPerRecord),
        ("context switches/record", static m =>
            m.ContextSwitches > 0 ? m.ContextSwitches / (double)m.Records : double.NaN
        ),
        ("peak MB, all", static m => m.PeakBytes > 0 ? m.PeakBytes / 1e6 : double.NaN),
        ("peak MB, largest", static m => m.PeakBytesMax > 0 ? m.PeakBytesMax / 1e6 : double.NaN),
        ("device flushes/s", static m => m.DiskFlushesPerSecond),
        ("syncs/s", static m => m.Counters?.Syncs / m.Seconds ?? double.NaN),
        ("gen-2 collections", static m => m.Counters?.FullCollections ?? double.NaN),
        ("allocated B/record", static m => m.Counters?.AllocatedBytes / (double)m.Records ?? double.NaN),
        ("CPU cores", static m => m.CpuSeconds / m.Seconds),
        ("topic ready s", static m => m.TopicReadySeconds > 0 ? m.TopicReadySeconds : double.NaN),
        ("control ms", static m => m.ControlMs),
        ("load before", static m => m.LoadAverage),
        ("records read back", static m => m.RecordsVerified > 0 ? m.RecordsVerified : double.NaN),
    ];

    internal static void Write(StringBuilder text, IEnumerable<Measurement> measurements)
    {
        foreach (var workload in measurements.GroupBy(static m => m.Family))
        {
            text.Append($"\n### {workload.Key}\n\n");
            var systems = workload.GroupBy(static m => (m.System, m.Promise)).ToList();
            var shown = Columns.Where(column => workload.Any(m => double.IsFinite(column.Value(m)))).ToList();
            text.Append(
                $"| | {string.Join(" | ", systems.Select(static s => $"{s.Key.System}, {s.Key.Promise} ({s.Count()} rounds)"))} |\n"
            );
            text.Append($"|---|{string.Concat(Enumerable.Repeat("---|", systems.Count))}\n");
            foreach (var (name, value) in shown)
                text.Append(
                    $"| {name} | {string.Join(" | ", systems.Select(s => Spread.Of(s.Select(value)).ToString()))} |\n"
                );
        }
    }
}

using System.Globalization;
using System.Text;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Reporting;

/// <summary>The warm-up curves of the JVM rivals, one table each with a column for each sample.</summary>
internal static class WarmUpTable
{
    internal static void Write(StringBuilder text, IEnumerable<WarmUpCurve> curves)
    {
        foreach (var curve in curves.Where(static curve => curve.Points.Count > 0))
        {
            text.Append($"\n### Warm-up of {curve.Name}\n\n");
            Row(
                "after s",
                curve.Points.Select(static point =>
                    point.Elapsed.TotalSeconds.ToString("F0", CultureInfo.InvariantCulture)
                )
            );
            Row("---", curve.Points.Select(static _ => "---"));
            Row("MB/s", curve.Points.Select(static point => Spread.Text(point.Sample.MegabytesPerSecond)));
            Row("CPU s/GB", curve.Points.Select(static point => Spread.Text(point.Sample.CpuSecondsPerGigabyte)));
            Row(
                "JIT, % of CPU",
                curve.Points.Select(static point =>
                    (point.Sample.JitShare * 100)?.ToString("F0", CultureInfo.InvariantCulture) ?? "-"
                )
            );
        }

        void Row(string name, IEnumerable<string> cells) => text.Append($"| {name} | {string.Join(" | ", cells)} |\n");
    }
}

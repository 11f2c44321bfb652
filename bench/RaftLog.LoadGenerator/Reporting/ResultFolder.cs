using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using RaftLog.LoadGenerator.Cases;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Reporting;

/// <summary>
/// Collects the results of a comparison, and writes them after each matchup, so that an interrupted run keeps them.
/// </summary>
internal sealed class ResultFolder(string path, IReadOnlyList<AcceptanceCase> cases)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        WriteIndented = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter() },
    };

    private readonly List<Measurement> _measurements = [];
    private readonly List<WarmUpCurve> _curves = [];
    private readonly List<string> _failures = [];

    internal bool HasFailures => _failures.Count > 0;

    internal void Add(Measurement measurement) => _measurements.Add(measurement);

    internal void Add(WarmUpCurve curve) => _curves.Add(curve);

    internal void AddFailure(string failure) => _failures.Add(failure);

    /// <returns>The tables, as Markdown.</returns>
    internal string Write()
    {
        Directory.CreateDirectory(path);
        File.WriteAllText(
            Path.Combine(path, "measurements.json"),
            JsonSerializer.Serialize(_measurements, Json) + "\n"
        );
        var text = new StringBuilder();
        AcceptanceReport.Write(text, cases, _measurements);
        foreach (var failure in _failures)
            text.Append($"\nFailed: {failure}\n");
        WarmUpTable.Write(text, _curves);
        MeasurementTable.Write(text, _measurements);
        var report = text.ToString();
        File.WriteAllText(Path.Combine(path, "report.md"), report);
        foreach (
            var workload in _measurements
                .Where(static m => m.Latency is { Percentiles.Count: > 0 })
                .GroupBy(static m => m.Family)
        )
            File.WriteAllText(
                Path.Combine(path, $"latency-{FileName(workload.Key)}.svg"),
                LatencyChart.Draw(workload.Key, [.. workload])
            );
        return report;
    }

    private static string FileName(string workload) =>
        string.Concat(workload.Select(static c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '-'))
            .Replace("--", "-", StringComparison.Ordinal);
}

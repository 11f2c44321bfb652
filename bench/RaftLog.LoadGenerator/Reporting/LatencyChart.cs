using System.Globalization;
using System.Text;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Reporting;

/// <summary>
/// Draws one workload's latencies as SVG, with one line per round and system. The x axis is the percentile, stretched
/// towards 100 %; the y axis is milliseconds on a log scale.
/// </summary>
internal static class LatencyChart
{
    private const double Width = 760,
        Height = 420,
        Left = 70,
        Right = 20,
        Top = 44,
        Bottom = 46;
    private const double PercentileMax = 99.99;
    private static readonly string[] Colours = ["#0b6e99", "#c2410c", "#4d7c0f", "#7e22ce", "#b91c1c", "#374151"];
    private static readonly double[] MarkedPercentiles = [0, 50, 90, 99, 99.9, 99.99];

    internal static string Draw(string title, IReadOnlyList<Measurement> runs)
    {
        var points = runs.SelectMany(static m => m.Latency!.Percentiles).Where(static p => p.Ms > 0).ToList();
        var (low, high) = (
            Math.Floor(Math.Log10(points.Min(static p => p.Ms))),
            Math.Ceiling(Math.Log10(points.Max(static p => p.Ms)))
        );
        if (high <= low)
            high = low + 1;
        var svg = new StringBuilder();
        svg.Append(
            CultureInfo.InvariantCulture,
            $"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {Width} {Height}\" font-family=\"sans-serif\" font-size=\"12\">\n<rect width=\"{Width}\" height=\"{Height}\" fill=\"#fff\"/>\n<text x=\"{Left}\" y=\"18\" font-size=\"14\">{Escape(title)}</text>\n"
        );
        for (var decade = low; decade <= high; decade++)
        {
            svg.Append(
                CultureInfo.InvariantCulture,
                $"<path d=\"M{Left} {Y(decade):F1}H{Width - Right}\" stroke=\"#e5e7eb\"/><text x=\"{Left - 8}\" y=\"{Y(decade) + 4:F1}\" text-anchor=\"end\">{Math.Pow(10, decade):0.####} ms</text>\n"
            );
        }

        foreach (var percentile in MarkedPercentiles)
        {
            svg.Append(
                CultureInfo.InvariantCulture,
                $"<path d=\"M{X(percentile):F1} {Top}V{Height - Bottom}\" stroke=\"#e5e7eb\"/><text x=\"{X(percentile):F1}\" y=\"{Height - Bottom + 18}\" text-anchor=\"middle\">{percentile} %</text>\n"
            );
        }

        var systems = runs.GroupBy(static m => $"{m.System}, {m.Promise}").ToList();
        for (var i = 0; i < systems.Count; i++)
        {
            var colour = Colours[i % Colours.Length];
            foreach (var run in systems[i])
                svg.Append(
                    CultureInfo.InvariantCulture,
                    $"<polyline fill=\"none\" stroke=\"{colour}\" stroke-width=\"1.5\" stroke-opacity=\"0.75\" points=\"{Line(run)}\"/>\n"
                );
            svg.Append(
                CultureInfo.InvariantCulture,
                $"<text x=\"{Left + (i * 225)}\" y=\"36\" fill=\"{colour}\">{Escape(systems[i].Key)}</text>\n"
            );
        }

        return svg.Append("</svg>\n").ToString();

        string Line(Measurement run) =>
            string.Join(
                ' ',
                run.Latency!.Percentiles.Where(static p => p is { Ms: > 0, Percentile: <= PercentileMax })
                    .Select(p =>
                        string.Create(CultureInfo.InvariantCulture, $"{X(p.Percentile):F1},{Y(Math.Log10(p.Ms)):F1}")
                    )
            );

        double Y(double decade) => Height - Bottom - ((decade - low) / (high - low) * (Height - Top - Bottom));
    }

    /// <summary>Spaces 90, 99, 99.9 and so on evenly.</summary>
    private static double X(double percentile)
    {
        var nines = -Math.Log10(1 - (Math.Min(percentile, PercentileMax) / 100));
        return Left + (nines / -Math.Log10(1 - (PercentileMax / 100)) * (Width - Left - Right));
    }

    private static string Escape(string text) =>
        text.Replace("&", "&amp;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal);
}

using System.Globalization;

namespace RaftLog.LoadGenerator.Reporting;

/// <summary>The median and range of a metric over several runs.</summary>
internal readonly record struct Spread(double Median, double Min, double Max, int Count)
{
    /// <summary>Yields NaN if there are no values.</summary>
    internal static Spread Of(IEnumerable<double> values)
    {
        var sorted = values.Where(static v => !double.IsNaN(v) && !double.IsInfinity(v)).Order().ToArray();
        if (sorted.Length == 0)
            return new Spread(double.NaN, double.NaN, double.NaN, 0);
        var middle = sorted.Length / 2;
        var median = sorted.Length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
        return new Spread(median, sorted[0], sorted[^1], sorted.Length);
    }

    /// <summary>Three significant digits, and the range when there is one.</summary>
    public override string ToString() =>
        Count == 0 ? "-"
        : Count == 1 ? Text(Median)
        : $"{Text(Median)} [{Text(Min)}-{Text(Max)}]";

    internal static string Text(double value) =>
        value switch
        {
            >= 1000 => value.ToString("#,0", CultureInfo.InvariantCulture),
            >= 100 => value.ToString("0", CultureInfo.InvariantCulture),
            >= 10 => value.ToString("0.0", CultureInfo.InvariantCulture),
            >= 1 => value.ToString("0.00", CultureInfo.InvariantCulture),
            _ => value.ToString("0.###", CultureInfo.InvariantCulture),
        };
}

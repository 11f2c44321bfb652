using System.Globalization;
using System.Text;
using RaftLog.LoadGenerator.Cases;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Reporting;

/// <summary>
/// The acceptance table: each round's ratio, their median and range, and the bounds. Rounds with a slow disk are
/// excluded if enough others remain.
/// </summary>
internal static class AcceptanceReport
{
    private const int RoundsMin = 3;

    internal static void Write(
        StringBuilder text,
        IEnumerable<AcceptanceCase> cases,
        IReadOnlyList<Measurement> measurements
    )
    {
        text.Append(
            "| case | figure | RaftLog | other | ratio | must | aim | reached | rounds |\n|---|---|---|---|---|---|---|---|---|\n"
        );
        foreach (var row in cases)
        {
            var pairs = Pairs(row.Ours, row.Theirs, measurements, out var discarded);
            foreach (var criterion in row.Criteria)
            {
                var ratio = Spread.Of(pairs.Select(p => criterion.Value(p.Ours) / criterion.Value(p.Theirs)));
                var bound = criterion.IsMoreBetter ? ">=" : "<=";
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"| {row.Key}: {row.Title} | {criterion.Name} | {Spread.Of(pairs.Select(p => criterion.Value(p.Ours)))} | {Spread.Of(pairs.Select(p => criterion.Value(p.Theirs)))} | **{ratio}** | {bound} {criterion.Must} | {criterion.Aim} | {criterion.Verdict(ratio.Median)} | {pairs.Count}{(discarded > 0 ? $" ({discarded} with a slow disk left out)" : "")} |\n"
                );
            }
        }
    }

    private static List<(Measurement Ours, Measurement Theirs)> Pairs(
        Contender ours,
        Contender other,
        IReadOnlyList<Measurement> measurements,
        out int discarded
    )
    {
        var matchup = measurements.Where(m => m.Matchup == other.ToString()).ToList();
        var theirs = matchup.Where(other.Made).ToDictionary(static m => m.Round);
        var all = matchup
            .Where(m => ours.Made(m) && theirs.ContainsKey(m.Round))
            .Select(m => (Ours: m, Theirs: theirs[m.Round]))
            .ToList();
        var good = all.Where(static p => Math.Max(p.Ours.ControlMs, p.Theirs.ControlMs) <= DiskControl.GoodMsMax)
            .ToList();
        if (good.Count < RoundsMin)
            good = all;
        discarded = all.Count - good.Count;
        return good;
    }
}

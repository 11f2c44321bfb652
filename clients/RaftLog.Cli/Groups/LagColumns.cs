using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Groups;

/// <summary>
/// Shows lag figures. A figure that is not exact is null for scripts, and has its bounds in other fields.
/// </summary>
internal static class LagColumns
{
    internal static Cell Count(CountRange? range) => WithBounds(range?.Exact, range, static count => $"{count}");

    /// <summary>Adds the total lag, and the age of the oldest unread record.</summary>
    internal static Row WithLag(
        this Row row,
        IReadOnlyCollection<ConsumerLag> lags,
        ColumnVisibility time = ColumnVisibility.Always
    )
    {
        var (total, age) = (lags.Total(), lags.OldestAgeMs());
        row.Add("lag", Count(total));
        row.Add("lagMin", total?.Min, ColumnVisibility.Wide);
        row.Add("lagMax", total?.Max, ColumnVisibility.Wide);
        row.Add(
            "lagTimeMs",
            WithBounds(TimeOf(age?.Exact), age, static ms => DisplayFormat.Duration(TimeSpan.FromMilliseconds(ms))),
            time
        );
        row.Add("retentionUsed", lags.RetentionUsed(), ColumnVisibility.Wide);
        return row;

        static TimeSpan? TimeOf(long? ms) => ms is { } known ? TimeSpan.FromMilliseconds(known) : null;
    }

    internal static Row WithPartition(
        this Row row,
        ConsumerLag lag,
        GroupDescription group,
        ColumnVisibility time = ColumnVisibility.Always
    )
    {
        var member = group.Members.FirstOrDefault(each => each.Partitions.Contains(lag.Name));
        row.Add("topic", lag.Name.Topic);
        row.Add("partition", lag.Name.Partition);
        row.Add("committed", lag.Position?.Offset);
        row.Add("end", lag.Log?.End);
        row.WithLag([lag], time);
        row.Add("client", member?.ClientId);
        row.Add("host", member?.Host, ColumnVisibility.Wide);
        row.Add("member", member?.MemberId, ColumnVisibility.Wide);
        return row;
    }

    internal static void WarnOfRetention(Invocation run, string group, IEnumerable<ConsumerLag> lags)
    {
        if (lags.RetentionWarning(group) is { } warning)
            run.Terminal.WriteLines($"warning: {warning}");
    }

    private static Cell WithBounds(Cell exact, CountRange? range, Func<long, string> format) =>
        range switch
        {
            { Exact: null, Max: { } max } => exact.WithText($"{format(range.Min)}..{format(max)}"),
            { Exact: null, Min: > 0 } => exact.WithText($">={format(range.Min)}"),
            _ => exact,
        };
}

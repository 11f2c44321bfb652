using System.Diagnostics;
using RaftLog.Admin.Models;
using RaftLog.Cli.Groups;

namespace RaftLog.Cli.Monitoring;

/// <summary>One reading of a cluster's cumulative counters.</summary>
/// <param name="Overview">The admin API's overview; null if it is unavailable.</param>
/// <param name="Topics">The watched topics.</param>
/// <param name="Groups">The groups, with their offsets in the watched topics.</param>
/// <param name="GroupsReadAt">The timestamp of <paramref name="Groups"/>.</param>
/// <param name="Notes">The reasons for missing data, starting with the reason for a missing overview.</param>
internal sealed record TopSample(
    Overview? Overview,
    IReadOnlyList<TopSample.TopicEnd> Topics,
    IReadOnlyList<GroupProgress> Groups,
    long GroupsReadAt,
    IReadOnlyList<string> Notes
)
{
    /// <summary>
    /// Computes the rates since an earlier sample. A counter that is missing or was reset has no rate.
    /// </summary>
    internal Row CompareWith(TopSample before, int rowsMax) =>
        new()
        {
            { "time", DateTimeOffset.UtcNow },
            { "health", Overview?.Health.ToString().ToLowerInvariant() },
            { "brokers", Cell.Table((Overview?.Traffic ?? []).Select(before.BrokerRow)) },
            { "topics", Cell.Table(TopicRows(before).Take(rowsMax)) },
            {
                "groups",
                Cell.Table(
                    Groups
                        .OrderByDescending(static group => group.Lag?.Max ?? group.Lag?.Min)
                        .Take(rowsMax)
                        .Select(group => GroupRow(group, before))
                )
            },
            {
                "notes",
                Cell.Table(
                    Notes
                        .Concat((Overview?.Problems ?? []).Select(static problem => problem.Message))
                        .Select(static note => new Row { { "note", note } })
                )
            },
        };

    private static double? Rate(long? increase, TimeSpan? elapsed) =>
        increase is >= 0 and var count && elapsed is { Ticks: > 0 } time
            ? Math.Round((double)count / time.TotalSeconds, 2)
            : null;

    private Row BrokerRow(Traffic later)
    {
        var earlier = Overview?.Traffic.FirstOrDefault(each =>
            (each.Broker, each.StartedAt) == (later.Broker, later.StartedAt)
        );
        var elapsed = TimeSpan.FromMilliseconds(later.Time - (earlier ?? later).Time);
        return new Row
        {
            { "broker", later.Broker },
            { "recordsPerSecond", Rate(later.RecordsIn - earlier?.RecordsIn, elapsed) },
            { "inPerSecondBytes", Cell.Bytes((long?)Rate(later.BytesIn - earlier?.BytesIn, elapsed)) },
            { "outPerSecondBytes", Cell.Bytes((long?)Rate(later.BytesOut - earlier?.BytesOut, elapsed)) },
            { "produceMs", (later.Produce - (earlier ?? later).Produce).Mean },
            { "fsyncMs", (later.Fsync - (earlier ?? later).Fsync).Mean },
        };
    }

    private IEnumerable<Row> TopicRows(TopSample before) =>
        Topics
            .LeftJoin(
                before.Topics,
                static end => end.Key,
                static end => end.Key,
                static (later, earlier) =>
                    (
                        later.Topic,
                        Rate: Rate(
                            later.Offsets - earlier?.Offsets,
                            Stopwatch.GetElapsedTime((earlier ?? later).ReadAt, later.ReadAt)
                        )
                    )
            )
            .OrderByDescending(static each => each.Rate)
            .Select(static each => new Row
            {
                { "topic", each.Topic.Name },
                { "partitions", each.Topic.Partitions.Count },
                { "recordsPerSecond", each.Rate },
            });

    private Row GroupRow(GroupProgress group, TopSample before)
    {
        var earlier = before.Groups.FirstOrDefault(each => each.Listing.GroupId == group.Listing.GroupId);
        List<long> advances =
        [
            .. group
                .Partitions.Join(
                    earlier?.Partitions ?? [],
                    static p => p.Name,
                    static p => p.Name,
                    static (now, then) => now.Position?.Offset - then.Position?.Offset
                )
                .OfType<long>(),
        ];
        return new Row
        {
            { "group", group.Listing.GroupId },
            { "state", group.Listing.State },
            { "members", group.Members },
            { "lag", LagColumns.Count(group.Lag) },
            {
                "committedPerSecond",
                Rate(
                    advances.Count > 0 ? advances.Sum() : null,
                    Stopwatch.GetElapsedTime(before.GroupsReadAt, GroupsReadAt)
                )
            },
        };
    }

    /// <param name="Offsets">The sum of the end offsets; null if one is unknown.</param>
    /// <param name="ReadAt">The timestamp of the reading.</param>
    internal sealed record TopicEnd(TopicDescription Topic, long? Offsets, long ReadAt)
    {
        internal (string Name, Guid Id) Key => (Topic.Name, Topic.Id);
    }
}

using RaftLog.Admin.Models;

namespace RaftLog.Admin.Planning;

/// <summary>
/// A lookup by time passes over records without a timestamp, however new they are. So a trim by time is rejected if the
/// last record that it would delete has none.
/// </summary>
internal static class TrimByTime
{
    internal const string Remedy = "Trim by offset, or let retention.ms delete the records by their append time.";

    /// <summary>The factor by which the search before a cut widens while it finds only markers and gaps.</summary>
    private const int SearchGrowth = 16;

    /// <summary>A group's reset by time skips such records too. It can be undone, so it only warns.</summary>
    internal static string ResetWarning(string topic, string problem) =>
        $"The group may skip new records of topic {topic}. {problem} Reset it by offset.";

    /// <param name="cuts">The planned trim.</param>
    /// <param name="readLastTimestamps">
    /// Returns the timestamp of the last record in each range that has one; null if the records cannot be read.
    /// </param>
    /// <param name="findOffsets">Looks a time up in the partitions. It may return -1 instead of the end.</param>
    /// <returns>The reason to reject the trim, or null.</returns>
    internal static async Task<string?> FindProblemAsync(
        IEnumerable<TrimmedPartition> cuts,
        Func<Dictionary<int, LogRange>, Task<Dictionary<int, long>?>> readLastTimestamps,
        Func<long, Task<IReadOnlyDictionary<int, long>>> findOffsets
    )
    {
        var ranges = cuts.Where(static cut => cut.Deleted > 0)
            .ToDictionary(
                static cut => cut.Partition,
                static cut => new LogRange(cut.StartOffset.Value, cut.NewStartOffset.Value)
            );
        if (ranges.Count == 0)
            return null;

        // A trim needs no Read ACL. Without it, a lookup still shows a range in which no record has a timestamp.
        var untimed = await SearchBackwardsAsync(ranges, readLastTimestamps) is { } last
            ? last.Where(static each => each.Value < 0)
            : (await findOffsets(0)).Where(first =>
                ranges.TryGetValue(first.Key, out var range) && (first.Value < 0 || first.Value >= range.End)
            );
        return untimed.Min(static each => (int?)each.Key) is { } partition
            ? $"In partition {partition}, the last record before that position has no timestamp, so its age is unknown."
            : null;
    }

    private static async Task<Dictionary<int, long>?> SearchBackwardsAsync(
        Dictionary<int, LogRange> ranges,
        Func<Dictionary<int, LogRange>, Task<Dictionary<int, long>?>> readLastTimestamps
    )
    {
        Dictionary<int, long> last = [];
        for (long width = SearchGrowth; ranges.Count > 0; width *= SearchGrowth)
        {
            var tails = ranges.ToDictionary(
                static each => each.Key,
                each => new LogRange(Math.Max(each.Value.Start, each.Value.End - width), each.Value.End)
            );
            if (await readLastTimestamps(tails) is not { } found)
                return null;
            foreach (var (partition, timestamp) in found)
                last[partition] = timestamp;
            ranges = ranges
                .Where(each => !found.ContainsKey(each.Key) && each.Value.Start < tails[each.Key].Start)
                .ToDictionary(static each => each.Key, each => new LogRange(each.Value.Start, tails[each.Key].Start));
        }

        return last;
    }
}

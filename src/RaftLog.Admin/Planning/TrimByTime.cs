using RaftLog.Admin.Models;

namespace RaftLog.Admin.Planning;

/// <summary>
/// A lookup by time passes over records without a timestamp, however new they are. So a trim by time is rejected if the
/// last record that it would delete has none. A caller that cannot read that record is trusted.
/// </summary>
internal static class TrimByTime
{
    internal const string Remedy = "Trim by offset, or let retention.ms delete the records by their append time.";

    /// <summary>The offsets before a cut in which to look for a record, among markers and gaps.</summary>
    private const int CheckedOffsets = 16;

    /// <param name="readLastTimestamps">Returns the timestamp of the last record in each range that has one.</param>
    /// <returns>The reason to reject the trim, or null.</returns>
    internal static async Task<string?> FindProblemAsync(
        IEnumerable<TrimmedPartition> cuts,
        Func<Dictionary<int, LogRange>, Task<Dictionary<int, long>?>> readLastTimestamps
    )
    {
        var ranges = cuts.Where(static cut => cut.Deleted > 0)
            .ToDictionary(
                static cut => cut.Partition,
                static cut => new LogRange(
                    Math.Max(cut.StartOffset.Value, cut.NewStartOffset.Value - CheckedOffsets),
                    cut.NewStartOffset.Value
                )
            );
        var last = ranges.Count > 0 ? await readLastTimestamps(ranges) : null;
        return last?.Where(static each => each.Value < 0).Min(static each => (int?)each.Key) is { } partition
            ? $"The newest record to delete in partition {partition} has no timestamp, so its age is unknown."
            : null;
    }
}

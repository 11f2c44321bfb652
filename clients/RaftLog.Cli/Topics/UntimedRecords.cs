using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Topics;

/// <summary>Detects that a lookup by time has passed over records without a timestamp.</summary>
internal static class UntimedRecords
{
    /// <inheritdoc cref="TrimByTime.FindProblemAsync" path="/returns"/>
    internal static async Task<string?> FindAsync(Invocation run, string topic, List<TrimmedPartition> cuts)
    {
        var admin = await run.ConnectAdminAsync();
        return await TrimByTime.FindProblemAsync(
            cuts,
            ranges => ReadLastTimestampsAsync(run, topic, ranges),
            async timeMs =>
                await Partitions.FindOffsetsAsync(
                    admin,
                    topic,
                    [.. cuts.Select(static cut => cut.Partition)],
                    Position.AtTime(DateTimeOffset.FromUnixTimeMilliseconds(timeMs)),
                    Isolation.ReadUncommitted,
                    run.Token
                )
        );
    }

    private static async Task<Dictionary<int, long>?> ReadLastTimestampsAsync(
        Invocation run,
        string topic,
        Dictionary<int, LogRange> ranges
    )
    {
        var from = Position.AtOffsets(ranges.ToDictionary(static each => each.Key, static each => each.Value.Start));
        var until = Position.AtOffsets(ranges.ToDictionary(static each => each.Key, static each => each.Value.End));
        await using var reader = (await run.ConnectAsync()).CreateReader(
            topic,
            new ReaderOptions<byte[], byte[]> { Isolation = Isolation.ReadUncommitted }
        );
        return await BestEffortQuery.RunAsync(run, "the last records before that time", async ct =>
        {
            Dictionary<int, long> last = [];
            await foreach (var record in reader.ReadAsync(from, until, ct))
                last[record.Partition] = record.Timestamp.ToUnixTimeMilliseconds();
            return last;
        });
    }
}

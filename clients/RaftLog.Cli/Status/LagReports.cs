using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Admin.Status;

namespace RaftLog.Cli.Status;

/// <summary>Asks a broker for the figures that Kafka's APIs lack. Apache Kafka leaves them unknown.</summary>
internal static class LagReports
{
    internal static async Task<Dictionary<UnreadPosition, UnreadRecord>> FindUnreadAsync(
        Invocation run,
        AdminClient admin,
        List<UnreadPosition> positions
    )
    {
        Dictionary<UnreadPosition, UnreadRecord> found = [];
        foreach (var chunk in positions.Chunk(LagQuery.ItemsMax))
        {
            if (await ReadAsync(run, admin, new(chunk, [])) is not { } report)
                break;
            foreach (var (position, unread) in chunk.Zip(report.Unread))
            {
                if (unread is not null)
                    found[position] = unread;
            }
        }

        return found;
    }

    /// <summary>Returns null if the queue has no dead-letter topic, or the broker does not count its letters.</summary>
    internal static async Task<DeadLetters?> CountDeadLettersAsync(Invocation run, AdminClient admin, string queue) =>
        (await ReadAsync(run, admin, new([], [queue])))?.DeadLetters.GetValueOrDefault(queue);

    private static Task<LagReport?> ReadAsync(Invocation run, AdminClient admin, LagQuery query) =>
        BestEffortQuery.RunAsync(run, "the age of unread records and the dead letters", async ct =>
            (await LiveStatus.ReadAsync(admin, new(Lag: query), ct))?.Lag
            ?? new([], new Dictionary<string, DeadLetters>())
        );
}

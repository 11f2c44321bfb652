using RaftLog.Configs;

namespace RaftLog.Cli.Groups;

/// <summary>The failed jobs of a queue whose dead letters are not written yet.</summary>
internal static class PendingDeadLetters
{
    /// <summary>
    /// Completes the plan of a config change that discards a queue's unwritten dead letters; otherwise null.
    /// </summary>
    internal static async Task<string?> DescribeDiscardAsync(
        AdminClient admin,
        string id,
        Dictionary<string, string?> changes,
        CancellationToken ct
    )
    {
        if (!changes.TryGetValue(GroupConfigs.DeadLetterTopic, out var topic) || !string.IsNullOrEmpty(topic))
            return null;
        try
        {
            var pending = (await admin.Shares.ListAvailableOffsetsAsync(id, ct)).Values.Sum(static p =>
                p?.PendingDeadLetters ?? 0
            );
            return pending > 0
                ? $", and discard {DisplayFormat.Count(pending, "failed job")} without a dead letter"
                : null;
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.GroupIdNotFound or ErrorCode.GroupAuthorizationFailed)
        {
            return null;
        }
    }
}

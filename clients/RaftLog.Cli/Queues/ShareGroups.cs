using RaftLog.Cli.Groups;
using RaftLog.Cli.Status;
using RaftLog.Configs;

namespace RaftLog.Cli.Queues;

/// <summary>The lookups and columns that the queue verbs share.</summary>
internal static class ShareGroups
{
    /// <summary>Describes a group, and fails unless it is a share group.</summary>
    internal static async Task<GroupDescription> DescribeAsync(Invocation run, AdminClient admin, string id) =>
        await admin.DescribeGroupAsync(id, run.Token) is { IsShareGroup: true } group
            ? group
            : throw new CliException(
                ExitCode.Conflict,
                $"Group {id} is not a queue.",
                "It is a consumer group, and a share group cannot have the same id.",
                "raftlog queue list"
            );

    /// <summary>Like <see cref="DescribeAsync"/>, but returns null if no group has the id.</summary>
    internal static async Task<GroupDescription?> FindAsync(Invocation run, AdminClient admin, string id)
    {
        try
        {
            return await DescribeAsync(run, admin, id);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound)
        {
            return null;
        }
    }

    /// <summary>Fails if the id belongs to a share group.</summary>
    internal static async Task RejectAsync(Invocation run, AdminClient admin, string id)
    {
        try
        {
            if (await admin.DescribeGroupAsync(id, run.Token) is { IsShareGroup: true })
                throw new CliException(
                    ExitCode.Conflict,
                    $"Group {id} is a queue.",
                    "Only share consumers can take its records.",
                    $"Leave out --group to read the topic. For the queue's state: raftlog queue describe {Phrases.ShellArgument(id)}"
                );
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound)
        {
            // The id is unused.
        }
    }

    internal static async Task<string?> DeadLetterTopicAsync(Invocation run, AdminClient admin, string id) =>
        (await admin.DescribeGroupConfigAsync(id, run.Token)).GetValueOrDefault(GroupConfigs.DeadLetterTopic).Value
            is { Length: > 0 } topic
            ? topic
            : null;

    /// <summary>Returns a group's progress. An offline partition gets null, and a warning.</summary>
    internal static async Task<Dictionary<TopicPartition, ShareOffset?>> ListOffsetsAsync(
        Invocation run,
        AdminClient admin,
        string id,
        CancellationToken ct
    )
    {
        var offsets = await admin.Shares.ListAvailableOffsetsAsync(id, ct);
        foreach (var (partition, _) in offsets.Where(static p => p.Value is null))
            run.Terminal.WriteLines(
                $"Partition {partition.Topic}-{partition.Partition} is offline, so its counts for group {id} are unknown."
            );
        return offsets;
    }

    /// <summary>Adds the number of dead letters that wait for a redrive.</summary>
    internal static async Task<Row> WithDeadLettersAsync(this Row row, Invocation run, AdminClient admin, string id)
    {
        var letters = await LagReports.CountDeadLettersAsync(run, admin, id);
        row.Add("deadLetters", LagColumns.Count(letters?.Waiting));
        row.Add("deadLetterTopic", letters?.Topic, ColumnVisibility.Wide);
        return row;
    }

    /// <summary>Adds the record counts of some partitions. A count is empty if any partition lacks it.</summary>
    internal static Row WithCounts(this Row row, IReadOnlyCollection<ShareOffset?> partitions)
    {
        Add("lag", static p => p.Lag);
        Add("inFlight", static p => p.InFlight);
        Add("waiting", static p => p.Waiting);
        Add("pendingDeadLetters", static p => p.PendingDeadLetters);
        row.Add(
            "oldestAge",
            partitions.Any(static p => p is { Lag: > 0, OldestAge: null })
                ? null
                : partitions.Max(static p => p?.OldestAge)
        );
        return row;

        void Add(string name, Func<ShareOffset, long?> count) =>
            row.Add(
                name,
                partitions.Count > 0 && partitions.All(p => p is not null && count(p) is not null)
                    ? partitions.OfType<ShareOffset>().Sum(count)
                    : null
            );
    }
}

using RaftLog.Admin.Models;
using RaftLog.Cli.Groups;
using RaftLog.Client.Reading;
using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Cli.Backups;

/// <summary>
/// Carries the groups over to a restored topic, in a cluster below format level 9. There, deleting the old topic
/// deletes the consumer groups' offsets, and makes the coordinator forget that share groups read the topic.
/// </summary>
internal sealed class Level8ReplacedOffsets
{
    private readonly Invocation _run;
    private readonly RaftLogClient _client;
    private readonly string _topic;
    private readonly List<(string Group, TopicPartition Partition, long Offset, string Metadata)> _commits = [];
    private readonly List<string> _shareGroups = [];
    private HashSet<int> _recreated = [];

    private Level8ReplacedOffsets(Invocation run, RaftLogClient client, string topic) =>
        (_run, _client, _topic) = (run, client, topic);

    internal bool HasCommits => _commits.Count > 0;

    /// <summary>The share groups that read the existing topic.</summary>
    internal IReadOnlyList<string> ShareGroups => _shareGroups;

    /// <param name="topic">The existing topic.</param>
    /// <param name="planned">The partitions that will replace it.</param>
    /// <exception cref="CliException">
    /// A group that has offsets in the topic is active, so they could not be set.
    /// </exception>
    internal static async Task<Level8ReplacedOffsets> ReadAsync(
        Invocation run,
        string topic,
        IReadOnlyList<BackupPartition> planned
    )
    {
        var offsets = new Level8ReplacedOffsets(run, await run.ConnectAsync(), topic);
        var hasConsumerGroups = false;
        await foreach (var group in offsets._client.Admin.ListGroupsAsync(run.Token))
        {
            hasConsumerGroups |= group.Type != "share";
            await (group.Type == "share" ? offsets.ReadShareGroupAsync(group) : offsets.ReadCommitsAsync(group));
        }

        // Without Describe on the topic, its offsets are hidden from the groups' lists, but this lookup fails.
        if (!hasConsumerGroups || await offsets.FindExistingAsync() is not { } existing || !offsets.HasCommits)
            return offsets;
        if (!run.IsDryRun)
            await offsets.CommitUnchangedAsync();
        offsets._recreated = await offsets.FindRecreatedAsync(existing, planned);
        if (offsets._recreated.Count > 0)
            run.Terminal.WriteLines(
                $"Warning: topic {topic} was created again, so in {DisplayFormat.Count(offsets._recreated.Count, "partition")} its groups start at the first restored record. Some records may be processed twice."
            );
        return offsets;
    }

    /// <summary>Commits the offsets again, within the restored offsets.</summary>
    /// <exception cref="CliException">A group's commit has failed. The other groups have their offsets.</exception>
    internal async Task CommitAsync(IReadOnlyList<BackupPartition> restored)
    {
        // A group also gets an offset where it had none, because auto.offset.reset could skip the restored records.
        var rewound =
            from groupId in _commits.Select(static each => each.Group).Distinct()
            from index in _recreated
            select (Group: groupId, Partition: new TopicPartition(_topic, index), Offset: 0L, Metadata: "");
        var kept =
            from commit in rewound.UnionBy(_commits, static each => (each.Group, each.Partition))
            join partition in restored on commit.Partition.Partition equals partition.Partition
            let end = partition.EndOffset.Value
            let offset = Math.Max(partition.StartOffset.Value, Math.Min(commit.Offset, end))
            let keepsMetadata = offset == commit.Offset
                && !FinishedLetters.ListsOffsetsFrom(end, offset, commit.Metadata)
            group (commit.Partition, (offset, keepsMetadata ? commit.Metadata : "")) by commit.Group;
        List<(string Group, string Reason)> failed = [];
        foreach (var group in kept)
        {
            try
            {
                await new GroupCommits(_client, group.Key).AlterAsync(group.ToDictionary(), _run.Token);
            }
            catch (RaftLogException e)
            {
                failed.Add((group.Key, e.Message));
            }
        }

        if (failed is [var first, ..])
            throw new CliException(
                ExitCode.Failed,
                $"Topic {_topic} was replaced, but these groups have lost their offsets in it: {string.Join(", ", failed.Select(static each => each.Group))}.",
                first.Reason,
                "Stop their consumers, and set the offsets that are printed above with 'raftlog group seek'."
            );
    }

    /// <summary>Fails while the offsets still exist if the user's ACLs do not allow a commit.</summary>
    private async Task CommitUnchangedAsync()
    {
        foreach (var group in _commits.GroupBy(static each => each.Group))
        {
            var commits = group.ToDictionary(
                static each => each.Partition,
                static each => (each.Offset, each.Metadata)
            );
            try
            {
                await new GroupCommits(_client, group.Key).AlterAsync(commits, _run.Token);
            }
            catch (RaftLogException e)
                when (e.ErrorCode is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed)
            {
                throw new CliException(
                    ExitCode.NotAuthorized,
                    "Nothing was restored.",
                    e.Message,
                    $"Keeping the offsets needs Read on group {group.Key} and on topic {_topic}."
                );
            }
        }
    }

    private async Task ReadShareGroupAsync(GroupListing group)
    {
        var offsets = await _client.Admin.Shares.ListAvailableOffsetsAsync(group.GroupId, _run.Token);
        if (offsets.Keys.Any(partition => partition.Topic == _topic))
            _shareGroups.Add(group.GroupId);
    }

    private async Task ReadCommitsAsync(GroupListing group)
    {
        var commits = (await new GroupCommits(_client, group.GroupId).ListAsync(_run.Token))
            .Where(each => each.Key.Topic == _topic)
            .ToList();
        if (commits.Count == 0)
            return;
        if (group.State != "Empty")
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was restored.",
                $"Group {group.GroupId} has offsets in {_topic}, and is active.",
                "Stop its consumers, so that its offsets can be kept."
            );
        _commits.AddRange(
            commits.Select(each => (group.GroupId, each.Key, each.Value.Offset, each.Value.Metadata ?? ""))
        );

        // If the command fails after the replacement, this line is the only copy.
        _run.Terminal.WriteLines(
            $"Offsets of group {group.GroupId} to keep: {string.Join(", ", commits.Select(static each => $"{each.Key} @{each.Value.Offset}"))}"
        );
    }

    /// <summary>
    /// Finds the partitions that the existing topic lacks, or that have only newer records at the backup's offsets.
    /// Another topic id alone proves nothing, because an earlier restore changes the id too.
    /// </summary>
    private async Task<HashSet<int>> FindRecreatedAsync(
        TopicDescription existing,
        IReadOnlyList<BackupPartition> planned
    )
    {
        if (
            BackupApi.TimeOf(planned.Max(static each => each.Time)) is not { } time
            || planned[0].TopicId == existing.Id.ToKafkaString()
        )
            return [];

        // A partition without a leader keeps its offsets, and the restore has warned of the other id.
        var ends = planned
            .Where(each => existing.Partitions.ElementAtOrDefault(each.Partition)?.Leader >= 0)
            .ToDictionary(static each => each.Partition, static each => each.EndOffset.Value);
        var (starts, newer) = (await FindAsync(Position.Earliest), await FindAsync(Position.AtTime(time)));
        return
        [
            .. ends.Keys.Where(partition =>
                starts[partition] < ends[partition] && newer[partition] == starts[partition]
            ),
            .. planned.Select(static each => each.Partition).Where(index => index >= existing.Partitions.Count),
        ];

        Task<Dictionary<int, long>> FindAsync(Position position) =>
            OffsetLookup.FindAsync(_client.Core, _topic, position, _run.Token, [.. ends.Keys]);
    }

    /// <summary>Groups also have offsets in a topic that a cluster's restore has left out.</summary>
    private async Task<TopicDescription?> FindExistingAsync()
    {
        try
        {
            return await _client.Admin.DescribeTopicAsync(_topic, _run.Token);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }
}

using RaftLog.Cli.Topics;
using RaftLog.Client.Reading;

namespace RaftLog.Cli.Records;

/// <summary>
/// The offsets at which <c>consume --group --until</c> stops. They are fixed when the command starts.
/// </summary>
internal sealed class GroupEndOffsets(AdminClient admin, string group)
{
    private readonly Dictionary<TopicPartition, long> _ends = [];
    private readonly Dictionary<string, Guid> _topicIds = [];
    private readonly HashSet<TopicPartition> _unfinished = [];

    /// <summary>The partitions that the group has yet to read to their end offset.</summary>
    internal IReadOnlyCollection<TopicPartition> Unfinished => _unfinished;

    internal static async Task<GroupEndOffsets> ResolveAsync(
        RaftLogClient client,
        ConsumerOptions<byte[], byte[]> options,
        PositionSpec until,
        CancellationToken ct
    )
    {
        var offsets = new GroupEndOffsets(client.Admin, options.GroupId);

        // Read before the end offsets, because other members may commit later records.
        var committed = await client.Admin.ListGroupOffsetsAsync(options.GroupId, ct);
        foreach (var topic in options.Topics)
        {
            offsets._topicIds[topic] = (await client.Admin.DescribeTopicAsync(topic, ct)).Id;
            var starts = await PositionSpec.Start.ResolveOffsetsAsync(client.Admin, topic, ct);
            var position = await until.ToPositionAsync(client.Admin, topic, [], ct);
            foreach (
                var (number, end) in await OffsetLookup.FindAsync(
                    client.Core,
                    topic,
                    position,
                    ct,
                    [.. starts.Keys],
                    options.Isolation
                )
            )
            {
                var name = new TopicPartition(topic, number);
                offsets._ends[name] = end;
                if (committed.TryGetValue(name, out var offset) && offset > end)
                    await offsets.RequireInLogAsync(name, offset, ct);
                // With a later start position even an empty partition needs a commit, or the next run would skip the
                // records that arrive in between.
                if (end > starts.GetValueOrDefault(number) || !options.StartAt.IsEarliest(number))
                    offsets._unfinished.Add(name);
            }
        }

        return offsets;
    }

    /// <summary>Records a position. Returns true if it is at the end, as in a partition that was added later.</summary>
    internal bool Reach(TopicPartition partition, long position)
    {
        if (position < _ends.GetValueOrDefault(partition))
            return false;
        _unfinished.Remove(partition);
        return true;
    }

    /// <summary>Fails if an unfinished topic was deleted, because its end offsets would never be reached.</summary>
    internal async Task RequireTopicsAsync(CancellationToken ct)
    {
        foreach (var topic in _unfinished.Select(static partition => partition.Topic).Distinct())
        {
            if ((await admin.DescribeTopicAsync(topic, ct)).Id != _topicIds[topic])
                throw new CliException(
                    ExitCode.NotFound,
                    $"Topic {topic} was not read to the end.",
                    "The topic was deleted and recreated.",
                    "Run the command again to read the new topic."
                );
        }
    }

    /// <summary>Records the progress of the group's other members.</summary>
    internal async Task ReadCommittedOffsetsAsync(CancellationToken ct)
    {
        foreach (var (partition, offset) in await admin.ListGroupOffsetsAsync(group, ct))
            Reach(partition, offset);
    }

    /// <summary>An offset beyond the log end would count as finished before the consumer has reset it.</summary>
    private async Task RequireInLogAsync(TopicPartition name, long committed, CancellationToken ct)
    {
        var end = (await PositionSpec.End.ResolveOffsetsAsync(admin, name.Topic, [name.Partition], ct))[name.Partition];
        if (committed > end)
            throw new CliException(
                ExitCode.Failed,
                $"Cannot read the backlog of group {group}.",
                $"Its committed offset {committed} in {name.Topic}-{name.Partition} is beyond the log end offset {end}.",
                $"Choose where the group continues: raftlog group seek {Phrases.ShellArgument(group)} -t {Phrases.ShellArgument(name.Topic)} -p {name.Partition} --to start"
            )
            {
                Code = ErrorCode.OffsetOutOfRange.ProtocolName(),
            };
    }
}

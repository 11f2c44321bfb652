using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Groups;

/// <summary>
/// A consumer group's committed offsets or a share group's start offsets, which Kafka keeps in separate APIs.
/// </summary>
internal sealed class GroupPositions(AdminClient admin, GroupDescription group, CancellationToken ct)
{
    /// <summary>Returns null for an offline partition, because its leader holds a share group's state.</summary>
    internal async Task<Dictionary<TopicPartition, GroupOffset?>> ListAsync() =>
        group.IsShareGroup
            ? (await admin.Shares.ListAvailableOffsetsAsync(group.GroupId, ct)).ToDictionary(
                static p => p.Key,
                static p => p.Value is { } share ? new GroupOffset(share.StartOffset, share.Lag) : null
            )
            : (await admin.ListGroupOffsetsAsync(group.GroupId, ct)).ToDictionary(
                static p => p.Key,
                static GroupOffset? (p) => new GroupOffset(p.Value)
            );

    /// <summary>Returns the positions that a change needs, so that it fails before it has changed any.</summary>
    /// <exception cref="CliException">A selected partition is offline.</exception>
    internal async Task<Dictionary<TopicPartition, GroupOffset>> RequireAsync(Func<TopicPartition, bool> isSelected) =>
        (await ListAsync())
            .Where(p => isSelected(p.Key))
            .ToDictionary(
                static p => p.Key,
                p =>
                    p.Value
                    ?? throw new CliException(
                        ExitCode.Failed,
                        "Nothing was changed.",
                        $"Partition {p.Key.Topic}-{p.Key.Partition} is offline, and its leader holds the state of share group {group.GroupId}.",
                        "Retry when the partition has a leader. See: raftlog cluster health"
                    )
            );

    internal Task AlterAsync(IReadOnlyDictionary<TopicPartition, long> offsets) =>
        group.IsShareGroup
            ? admin.AlterShareOffsetsAsync(group.GroupId, offsets, ct)
            : admin.AlterGroupOffsetsAsync(group.GroupId, offsets, ct);

    internal Task DeleteAsync(string topic, TopicPartition[] partitions) =>
        group.IsShareGroup
            ? admin.DeleteShareOffsetsAsync(group.GroupId, topic, ct)
            : admin.DeleteGroupOffsetsAsync(group.GroupId, partitions, ct);
}

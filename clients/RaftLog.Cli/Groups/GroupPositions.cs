namespace RaftLog.Cli.Groups;

/// <summary>
/// A consumer group's committed offsets or a share group's start offsets, which Kafka keeps in separate APIs.
/// </summary>
internal sealed class GroupPositions(AdminClient admin, GroupDescription group, CancellationToken ct)
{
    internal async Task<IReadOnlyDictionary<TopicPartition, long>> ListAsync() =>
        group.IsShareGroup
            ? (await admin.ListShareOffsetsAsync(group.GroupId, ct)).ToDictionary(
                static p => p.Key,
                static p => p.Value.StartOffset
            )
            : await admin.ListGroupOffsetsAsync(group.GroupId, ct);

    internal Task AlterAsync(IReadOnlyDictionary<TopicPartition, long> offsets) =>
        group.IsShareGroup
            ? admin.AlterShareOffsetsAsync(group.GroupId, offsets, ct)
            : admin.AlterGroupOffsetsAsync(group.GroupId, offsets, ct);

    internal Task DeleteAsync(string topic, TopicPartition[] partitions) =>
        group.IsShareGroup
            ? admin.DeleteShareOffsetsAsync(group.GroupId, topic, ct)
            : admin.DeleteGroupOffsetsAsync(group.GroupId, partitions, ct);
}

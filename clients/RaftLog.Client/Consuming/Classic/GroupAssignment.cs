namespace RaftLog.Client.Consuming.Classic;

/// <summary>Encodes and decodes member assignments of the classic protocol.</summary>
internal static class GroupAssignment
{
    private const short Version = 3;

    internal static byte[] Encode(IEnumerable<TopicPartition> partitions)
    {
        var assignment = new ConsumerProtocolAssignment
        {
            AssignedPartitions =
            [
                .. partitions
                    .GroupBy(static p => p.Topic, static p => p.Partition)
                    .Select(static t => new ConsumerProtocolAssignment.TopicPartition
                    {
                        Topic = t.Key,
                        Partitions = [.. t.Order()],
                    }),
            ],
        };
        return WireFormat.EncodePrefixed(Version, assignment, Version);
    }

    /// <summary>Decodes a member's partitions. Empty input means no partitions.</summary>
    internal static HashSet<GroupPartition> Decode(ReadOnlyMemory<byte> bytes)
    {
        if (!WireFormat.TryReadPrefix(bytes, out var version, out var rest) || version < 0)
            return [];
        var assignment = WireFormat.Decode<ConsumerProtocolAssignment>(rest, Math.Min(version, Version));
        return
        [
            .. assignment.AssignedPartitions.SelectMany(
                static t => t.Partitions,
                static (t, p) => new GroupPartition(Guid.Empty, t.Topic, p)
            ),
        ];
    }
}

namespace RaftLog.Client.Consuming.Classic;

/// <summary>A classic group member's subscription, as received by the group leader.</summary>
/// <param name="MemberId">The member.</param>
/// <param name="InstanceId">The static instance id, if any.</param>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="Owned">The partitions that the member claims to own.</param>
/// <param name="Generation">The generation of that claim; -1 if not reported.</param>
internal sealed record GroupSubscription(
    string MemberId,
    string? InstanceId,
    IReadOnlyList<string> Topics,
    IReadOnlyList<TopicPartition> Owned,
    int Generation
)
{
    /// <summary>
    /// A version that includes the generation (added in Kafka 3.2). Older readers ignore unknown fields.
    /// </summary>
    private const short Version = 3;

    /// <summary>Encodes a subscription in the standard consumer protocol format.</summary>
    internal static byte[] Encode(IEnumerable<string> topics, IEnumerable<GroupPartition> owned, int generation)
    {
        var subscription = new ConsumerProtocolSubscription
        {
            Topics = [.. topics],
            GenerationId = generation,
            OwnedPartitions =
            [
                .. owned
                    .GroupBy(static p => p.Topic, static p => p.Partition)
                    .Select(static t => new ConsumerProtocolSubscription.TopicPartition
                    {
                        Topic = t.Key,
                        Partitions = [.. t],
                    }),
            ],
        };
        return WireFormat.EncodePrefixed(Version, subscription, Version);
    }

    /// <summary>Decodes a member's metadata. Returns an empty subscription if the version prefix is invalid.</summary>
    internal static GroupSubscription Decode(JoinGroupResponse.Member member)
    {
        if (!WireFormat.TryReadPrefix(member.Metadata, out var version, out var bytes) || version < 0)
            return new(member.MemberId, member.GroupInstanceId, [], [], -1);
        var subscription = WireFormat.Decode<ConsumerProtocolSubscription>(bytes, Math.Min(version, Version));
        return new GroupSubscription(
            member.MemberId,
            member.GroupInstanceId,
            subscription.Topics,
            [
                .. subscription.OwnedPartitions.SelectMany(
                    static t => t.Partitions,
                    static (t, p) => new TopicPartition(t.Topic, p)
                ),
            ],
            subscription.GenerationId
        );
    }
}

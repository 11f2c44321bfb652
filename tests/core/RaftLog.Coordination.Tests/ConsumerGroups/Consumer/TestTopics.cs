using System.Buffers.Binary;
using System.Collections.Immutable;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Metadata images with topics for assignor tests.</summary>
internal static class TestTopics
{
    private static readonly ImmutableArray<ReplicaIdentity> Somewhere =
    [
        new ReplicaIdentity(new NodeId(1), new Guid(1, 0, 0, new byte[8])),
    ];

    /// <summary>A deterministic topic id for a name and incarnation.</summary>
    internal static Guid IdOf(string name, int life = 0)
    {
        var bytes = new byte[16];
        var hash = 17;
        foreach (var unit in name)
            hash = unchecked((hash * 31) + unit);
        BinaryPrimitives.WriteInt32BigEndian(bytes, hash);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(12), life + 1);
        return new Guid(bytes, bigEndian: true);
    }

    internal static TopicView View(params (string Name, int Partitions)[] topics) =>
        TopicView.Empty.Next(Image(topics));

    internal static MetadataImage Image(params (string Name, int Partitions)[] topics) =>
        Image(topics.Select(static topic => (topic.Name, topic.Partitions, IdOf(topic.Name), false)));

    internal static MetadataImage Image(IEnumerable<(string Name, int Partitions, Guid Id, bool IsInternal)> topics)
    {
        List<TopicImage> images =
        [
            .. topics.Select(static topic => new TopicImage
            {
                Id = topic.Id,
                Name = topic.Name,
                IsInternal = topic.IsInternal,
                Partitions =
                [
                    .. Enumerable
                        .Range(0, topic.Partitions)
                        .Select(static index => new PartitionImage(index, Somewhere)),
                ],
            }),
        ];
        return MetadataImage.Empty with
        {
            TopicsByName = images.ToImmutableSortedDictionary(
                static topic => topic.Name,
                static topic => topic,
                StringComparer.Ordinal
            ),
            TopicsById = images.ToImmutableDictionary(static topic => topic.Id),
        };
    }

    internal static PartitionSet Set(string topic, params int[] partitions) =>
        PartitionSet.Of(partitions.Select(partition => new TopicIdPartition(IdOf(topic), partition)));
}

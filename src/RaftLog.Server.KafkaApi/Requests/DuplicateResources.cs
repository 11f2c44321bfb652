using System.Globalization;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// Deduplicates resources in requests where a short name can produce a large response, such as a topic with thousands
/// of partitions or a group with thousands of offsets. The response size is then bounded by the request's elements plus
/// one copy of the broker's state.
/// </summary>
internal static class DuplicateResources
{
    /// <summary>Offset commits are frequent, so those with at most this many partitions are not deduplicated.</summary>
    private const int UncheckedOffsetsMax = 1000;

    /// <summary>
    /// Keeps one entry per resource. Handlers of the other APIs either reject duplicates or do constant work for each.
    /// </summary>
    internal static void RemoveFrom(IWireMessage request)
    {
        switch (request)
        {
            case MetadataRequest { Topics: { } topics }:
                KeepFirst(topics, static topic =>
                    (topic.TopicId == Guid.Empty ? topic.Name : null, TextOf(topic.TopicId))
                );
                break;
            case FindCoordinatorRequest find:
                KeepFirst(find.CoordinatorKeys, static key => key);
                break;
            case DescribeGroupsRequest describe:
                KeepFirst(describe.Groups, static id => id);
                break;
            case ConsumerGroupDescribeRequest describe:
                KeepFirst(describe.GroupIds, static id => id);
                break;
            case DescribeConfigsRequest describe:
                KeepFirst(describe.Resources, static resource => (resource.ResourceType, NameOf(resource)), MergeKeys);
                break;
            case DescribeProducersRequest describe:
                KeepFirstPartitions(
                    describe.Topics,
                    static topic => topic.Name,
                    static topic => topic.PartitionIndexes,
                    static index => index
                );
                break;
            case DescribeQuorumRequest describe:
                KeepFirstPartitions(
                    describe.Topics,
                    static topic => topic.TopicName,
                    static topic => topic.Partitions,
                    static row => row.PartitionIndex
                );
                break;
            case DeleteRecordsRequest delete:
                KeepFirstPartitions(
                    delete.Topics,
                    static topic => topic.Name,
                    static topic => topic.Partitions,
                    static row => row.PartitionIndex
                );
                break;
            default:
                RemoveOffsetsFrom(request);
                break;
        }
    }

    private static void RemoveOffsetsFrom(IWireMessage request)
    {
        switch (request)
        {
            case OffsetCommitRequest commit:
                KeepLastOffsets(
                    commit.Topics,
                    static topic => TextOf(topic.TopicId) ?? topic.Name,
                    static topic => topic.Partitions,
                    static row => row.PartitionIndex
                );
                break;
            case TxnOffsetCommitRequest commit:
                KeepLastOffsets(
                    commit.Topics,
                    static topic => topic.Name,
                    static topic => topic.Partitions,
                    static row => row.PartitionIndex
                );
                break;
            case OffsetDeleteRequest delete:
                KeepFirstPartitions(
                    delete.Topics,
                    static topic => topic.Name,
                    static topic => topic.Partitions,
                    static row => row.PartitionIndex
                );
                break;
            case OffsetFetchRequest fetch:
                KeepFirstPartitions(
                    fetch.Topics,
                    static topic => topic.Name,
                    static topic => topic.PartitionIndexes,
                    static index => index
                );
                KeepFirst(fetch.Groups, static group => group.GroupId, MergeTopics);
                foreach (var group in fetch.Groups)
                    KeepFirstPartitions(
                        group.Topics,
                        static topic => TextOf(topic.TopicId) ?? topic.Name,
                        static topic => topic.PartitionIndexes,
                        static index => index
                    );
                break;
        }
    }

    /// <summary>
    /// Converts an id to a string, whose hash code is randomized. A client could choose GUIDs whose hash codes collide.
    /// </summary>
    private static string? TextOf(Guid id) => id == Guid.Empty ? null : id.ToString();

    /// <summary>Broker 1 can also be named <c>01</c> or <c>+1</c>.</summary>
    private static string NameOf(DescribeConfigsRequest.DescribeConfigsResource resource) =>
        resource.ResourceType == (sbyte)ConfigResourceType.Broker
        && int.TryParse(resource.ResourceName, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id)
            ? id.ToString(CultureInfo.InvariantCulture)
            : resource.ResourceName;

    private static void MergeKeys(
        DescribeConfigsRequest.DescribeConfigsResource first,
        DescribeConfigsRequest.DescribeConfigsResource repeated
    )
    {
        if (first.ConfigurationKeys is { Count: > 0 } keys && repeated.ConfigurationKeys is { Count: > 0 } more)
            keys.AddRange(more);
        else
            first.ConfigurationKeys = null; // Null requests all keys.
    }

    private static void MergeTopics(OffsetFetchRequest.Group first, OffsetFetchRequest.Group repeated)
    {
        if (first.Topics is { } topics && repeated.Topics is { } more)
            topics.AddRange(more);
        else
            first.Topics = null; // Null requests all topics.
    }

    private static void KeepFirst<TRow, TKey>(List<TRow> rows, Func<TRow, TKey> keyOf, Action<TRow, TRow>? merge = null)
        where TKey : notnull
    {
        if (rows.Count < 2)
            return;
        var firsts = new Dictionary<TKey, TRow>(rows.Count);
        rows.RemoveAll(row =>
        {
            var key = keyOf(row);
            if (firsts.TryAdd(key, row))
                return false;
            merge?.Invoke(firsts[key], row);
            return true;
        });
    }

    private static void KeepFirstPartitions<TTopic, TRow>(
        List<TTopic>? topics,
        Func<TTopic, string> nameOf,
        Func<TTopic, List<TRow>> rowsOf,
        Func<TRow, int> indexOf
    )
    {
        if (topics is not { Count: > 0 })
            return;
        HashSet<(string Topic, int Partition)> seen = [];
        foreach (var topic in topics)
        {
            var name = nameOf(topic);
            rowsOf(topic).RemoveAll(row => !seen.Add((name, indexOf(row))));
        }
    }

    /// <summary>
    /// Keeps only each partition's last offset, which would overwrite the others anyway. Each offset costs a record
    /// containing the group id and topic name.
    /// </summary>
    private static void KeepLastOffsets<TTopic, TRow>(
        List<TTopic> topics,
        Func<TTopic, string> nameOf,
        Func<TTopic, List<TRow>> rowsOf,
        Func<TRow, int> indexOf
    )
    {
        var count = 0;
        foreach (var topic in topics)
            count += rowsOf(topic).Count;
        if (count <= UncheckedOffsetsMax)
            return;
        Reverse();
        KeepFirstPartitions(topics, nameOf, rowsOf, indexOf);
        Reverse();

        void Reverse()
        {
            topics.Reverse();
            foreach (var topic in topics)
                rowsOf(topic).Reverse();
        }
    }
}

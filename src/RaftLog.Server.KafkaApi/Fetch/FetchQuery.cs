using System.Runtime.InteropServices;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// The fetch parameters for one partition. Topics are identified by id starting at v13, and by name before; the unused
/// field is empty.
/// </summary>
internal readonly record struct FetchQuery(
    string TopicName,
    Guid TopicId,
    int Partition,
    int CurrentLeaderEpoch,
    long FetchOffset,
    int LastFetchedEpoch,
    int BytesMax
)
{
    internal FetchKey Key => new(TopicName, TopicId, Partition);

    /// <summary>A cheaper form of <c>this == Of(topic, partition)</c>.</summary>
    internal bool Matches(FetchRequest.FetchTopic topic, FetchRequest.FetchPartition partition) =>
        Partition == partition.Partition
        && FetchOffset == partition.FetchOffset
        && CurrentLeaderEpoch == partition.CurrentLeaderEpoch
        && LastFetchedEpoch == partition.LastFetchedEpoch
        && BytesMax == partition.PartitionMaxBytes
        && TopicId == topic.TopicId
        && TopicName == topic.Topic;

    internal static FetchQuery Of(FetchRequest.FetchTopic topic, FetchRequest.FetchPartition partition) =>
        new(
            topic.Topic,
            topic.TopicId,
            partition.Partition,
            partition.CurrentLeaderEpoch,
            partition.FetchOffset,
            partition.LastFetchedEpoch,
            partition.PartitionMaxBytes
        );
}

/// <summary>A partition as requests name it.</summary>
internal readonly record struct FetchKey(string TopicName, Guid TopicId, int Partition)
{
    /// <summary>
    /// Hashes the id as a string, which has a random seed. A client can choose ids for which
    /// <see cref="Guid.GetHashCode"/> collides.
    /// </summary>
    public override int GetHashCode() =>
        HashCode.Combine(
            TopicName,
            string.GetHashCode(MemoryMarshal.Cast<Guid, char>((ReadOnlySpan<Guid>)[TopicId]), StringComparison.Ordinal),
            Partition
        );
}

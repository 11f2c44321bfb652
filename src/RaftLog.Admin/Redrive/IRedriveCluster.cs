using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.Admin.Redrive;

/// <summary>
/// The Kafka calls of a redrive. The CLI makes them with its client, and the admin API as its caller.
/// </summary>
internal interface IRedriveCluster
{
    TimeProvider Time { get; }

    /// <summary>Cancelled when the operator gives up. All calls use it, unless they take a token.</summary>
    CancellationToken Token { get; }

    /// <summary>Describes an exception of a failed call; null for any other exception.</summary>
    CallError? ErrorOf(Exception exception);

    /// <summary>Tells the operator of a finding that does not stop the redrive.</summary>
    void Report(string message, bool isWarning);

    /// <param name="partitions">Null for all partitions.</param>
    Task<Dictionary<int, long>> ListOffsetsAsync(string topic, LogBound bound, int[]? partitions = null);

    /// <summary>Reads each partition from an offset up to another, which is exclusive.</summary>
    IAsyncEnumerable<RawRecord> ReadAsync(
        string topic,
        Dictionary<int, long> starts,
        Dictionary<int, long> ends,
        bool isReadCommitted
    );

    /// <summary>
    /// Returns the record's offset. Concurrent calls with one codec append in the order of the calls.
    /// </summary>
    Task<long> SendAsync(TopicPartition partition, RawRecord record, CompressionCodec codec);

    Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> ListCommitsAsync(string group);

    /// <summary>Commits offsets as a member of the consumer group protocol.</summary>
    Task CommitAsync(
        string group,
        (string Id, int Epoch) member,
        Dictionary<TopicPartition, (long Offset, string Metadata)> offsets
    );

    /// <summary>Returns the member's new epoch.</summary>
    Task<int> HeartbeatAsync(ConsumerGroupHeartbeatRequest request, CancellationToken cancellationToken);

    /// <summary>Returns null if an ACL hides the topic's <c>cleanup.policy</c>.</summary>
    Task<bool?> IsCompactedAsync(string topic);

    /// <summary>
    /// Lists the positions of a group and of all share groups, with 0 for an offline partition. Returns null if an ACL
    /// may hide a group.
    /// </summary>
    Task<List<(TopicPartition Partition, long Offset)>?> ListPositionsAsync(string group);
}

/// <summary>An offset at one end of a partition's log.</summary>
internal enum LogBound
{
    Start,
    HighWatermark,
    LastStable,
}

/// <summary>The failure of a call.</summary>
internal sealed record CallError(ErrorCode Code, string Description, bool IsRetriable);

/// <summary>A record with its stored bytes.</summary>
internal readonly record struct RawRecord(
    string Topic,
    int Partition,
    long Offset,
    DateTimeOffset Timestamp,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<RecordHeader> Headers
);

/// <summary>A topic that letters may name.</summary>
/// <param name="HasLeader">One entry for each partition.</param>
internal sealed record SourceTopic(Guid Id, IReadOnlyList<bool> HasLeader);

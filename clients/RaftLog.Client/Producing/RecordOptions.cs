using RaftLog.Client.Producing;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>What a record may have besides its key and value.</summary>
public readonly record struct RecordOptions
{
    /// <summary>The partition to write to; null lets the key decide.</summary>
    public int? Partition { get; init; }

    /// <summary>The record's time; null for the present.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>Headers, in the order they are to be read.</summary>
    public IReadOnlyList<RecordHeader>? Headers { get; init; }

    /// <summary>Overrides the producer's partitioner, for a host that sends the records of several configured producers through one.</summary>
    internal KeyPartitioner? Partitioner { get; init; }
}

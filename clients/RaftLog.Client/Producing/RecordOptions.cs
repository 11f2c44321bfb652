using RaftLog.Client.Producing;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>Optional properties of a produced record.</summary>
public readonly record struct RecordOptions
{
    /// <summary>The partition to write to; null lets the key decide.</summary>
    public int? Partition { get; init; }

    /// <summary>The record timestamp; null for the current time.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>The headers, in order. The list and its bytes may be reused as soon as the call returns.</summary>
    public IReadOnlyList<RecordHeader>? Headers { get; init; }

    /// <summary>
    /// Overrides the partitioner, for a host that sends records with different producer options through one producer.
    /// </summary>
    internal KeyPartitioner? Partitioner { get; init; }
}

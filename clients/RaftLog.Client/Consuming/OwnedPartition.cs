using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>A partition assigned to a consumer.</summary>
internal sealed class OwnedPartition
{
    /// <summary>
    /// The placeholder position of a partition that has no committed offset, used until the leader returns the start
    /// offset. This value is never committed.
    /// </summary>
    internal const long UnknownOffset = -1;

    private readonly FetchRotation _rotation = new();
    private volatile PartitionFetchState _fetchState;

    /// <summary>
    /// Earlier <c>PartitionFetchState</c> objects that ended at an undeserializable record with records still
    /// unacknowledged, oldest first.
    /// </summary>
    private volatile PartitionFetchState[] _unacknowledged = [];
    private volatile bool _isPaused;
    private volatile bool _isUnassigned;
    private long _endOffset = UnknownOffset;

    internal OwnedPartition(GroupPartition id, Guid topicId, long start, long committed)
    {
        (Id, TopicId, Committed) = (id, topicId, committed);
        _fetchState = new PartitionFetchState(this, start);
    }

    internal GroupPartition Id { get; }

    /// <summary>
    /// The id of the topic that the offsets belong to. It is set even if the group assigns partitions by topic name.
    /// Empty if the brokers do not support topic ids.
    /// </summary>
    internal Guid TopicId { get; }

    internal PartitionFetchState FetchState => _fetchState;

    /// <summary>The position at which the partition starts without a committed offset.</summary>
    internal required Position StartAt { get; init; }

    /// <summary>The text that is committed with each offset.</summary>
    internal required string Metadata
    {
        get => Tag is { } tag ? $"{field} {tag}".TrimStart() : field;
        init;
    }

    /// <summary>A hosted handler's addition to <see cref="Metadata"/>.</summary>
    internal string? Tag { get; set; }

    /// <summary>The metadata of the offset that the group had at the assignment.</summary>
    internal string? StoredMetadata { get; init; }

    internal LeaderEpochs Epochs { get; } = new();

    /// <summary>
    /// True once delivery has stopped because the partition is revoked or lost. A seek ends a <see cref="FetchState"/>
    /// too, but installs a new fetch state first, so this property stays false.
    /// </summary>
    internal bool IsEnding => _fetchState is { IsEnded: true } ended && ended == _fetchState;

    internal bool IsPaused
    {
        get => _isPaused;
        set => _isPaused = value;
    }

    /// <summary>True once the partition is revoked or lost. This consumer must no longer commit its offset.</summary>
    internal bool IsUnassigned
    {
        get => _isUnassigned;
        set => _isUnassigned = value;
    }

    /// <summary>True once revocation has begun. The partition stays owned until its running handlers finish.</summary>
    internal bool IsRevoking { get; set; }

    /// <summary>
    /// True once the offset at which to start consuming this partition is known. A consumer that starts at the log end
    /// may skip records produced before then.
    /// </summary>
    internal bool HasStart => _fetchState.ProcessedOffset != UnknownOffset;

    /// <summary>
    /// True once <c>OnPartitionsAssigned</c> is invoked, even if it throws. Until then the partition is hidden from the
    /// application.
    /// </summary>
    internal bool IsVisible { get; set; }

    /// <summary>True once <c>OnPartitionsAssigned</c> has completed successfully.</summary>
    internal bool IsAnnounced { get; set; }

    /// <summary>The last committed offset, or -1 if there is none or it lies beyond the log end.</summary>
    internal long Committed { get; set; }

    /// <summary>True if a commit after <see cref="Committed"/> was sent, but not acknowledged.</summary>
    internal bool IsCommitInDoubt { get; set; }

    /// <summary>True if the last fetch of the partition has failed.</summary>
    internal bool IsFetchFailing { get; set; }

    /// <summary>
    /// The last known high watermark, or with read_committed the last stable offset; negative while unknown.
    /// </summary>
    internal long EndOffset
    {
        get => Volatile.Read(ref _endOffset);
        set => Volatile.Write(ref _endOffset, value);
    }

    /// <summary>The offset to commit, which is that of the first unacknowledged record.</summary>
    internal long Committable
    {
        get
        {
            // Read the two fields in the reverse of the order in which Seek writes them.
            var processed = _fetchState.ProcessedOffset;
            return Array.Find(_unacknowledged, static p => p.HasUnfinished) is { } earlier
                ? Math.Min(earlier.ProcessedOffset, processed)
                : processed;
        }
    }

    internal void Acknowledge(long offset)
    {
        _fetchState.Finish(offset);
        foreach (var earlier in _unacknowledged)
            earlier.Finish(offset);
    }

    /// <summary>
    /// Moves to an offset that the application chose. Skipping an undeserializable record does not acknowledge the
    /// records before it.
    /// </summary>
    /// <param name="offset">The new position.</param>
    /// <param name="isExact">True if the application named the offset, and not a position such as the end.</param>
    internal void Seek(long offset, bool isExact)
    {
        var last = _fetchState;
        _unacknowledged =
            isExact && last.UnreadableOffset + 1 == offset
                ? [.. _unacknowledged.Append(last).Where(static p => p.HasUnfinished)]
                : [];

        // The new offset refers to the leader's log, even if the records that were read there are lost.
        Epochs.Clear();
        ResetTo(offset);
    }

    /// <summary>
    /// Returns true if a topic in a response is this partition's topic. Depending on its version, a response identifies
    /// topics by name or by id.
    /// </summary>
    internal bool IsOf(string topic, Guid topicId) => topicId == Guid.Empty ? Id.Topic == topic : TopicId == topicId;

    internal PartitionCursor NewCursor(long offset) =>
        new(Id.Partition, offset, long.MaxValue) { Rotation = _rotation, Epochs = Epochs };

    internal void ResetTo(long offset)
    {
        var last = _fetchState;
        _fetchState = new PartitionFetchState(this, offset);
        last.End();
    }
}

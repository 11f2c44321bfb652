using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>The validated, non-generic consumer options.</summary>
internal sealed record ConsumerSettings
{
    internal required GroupSettings Group { get; init; }

    /// <summary>The manual assignment; null if the group assigns the partitions.</summary>
    internal required IReadOnlyList<TopicPartition>? Partitions { get; init; }

    internal required FetchLimits Limits { get; init; }

    internal required AckMode AckMode { get; init; }

    internal required Position StartAt { get; init; }

    internal required TimeSpan CommitInterval { get; init; }

    internal bool RetryIndefinitely { get; init; }

    internal bool FailOnMissingOffset { get; init; }

    internal bool FailOnOffsetOutOfRange { get; init; }

    internal Func<PartitionsChange, CancellationToken, ValueTask>? OnAssigned { get; init; }

    internal Func<PartitionsChange, CancellationToken, ValueTask>? OnRevoked { get; init; }

    internal Func<PartitionsChange, CancellationToken, ValueTask>? OnLost { get; init; }

    internal Func<RecordFormatException, CancellationToken, ValueTask>? OnDeserializationError { get; init; }
}

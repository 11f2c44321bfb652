namespace RaftLog.Admin;

/// <summary>The headers of a share group's dead letter. Their values are text. The first six are KIP-1191's.</summary>
internal static class LetterHeaders
{
    internal const string Prefix = "__dlq.errors.";

    internal const string Topic = Prefix + "topic";
    internal const string Partition = Prefix + "partition";
    internal const string Offset = Prefix + "offset";
    internal const string Group = Prefix + "group";
    internal const string DeliveryCount = Prefix + "delivery.count";
    internal const string Message = Prefix + "message";

    internal const string TopicId = Prefix + "topic.id";

    /// <summary>The record's timestamp in Unix ms. Absent if the record was already deleted.</summary>
    internal const string Timestamp = Prefix + "timestamp";

    /// <summary>The broker's classification of the last failure.</summary>
    internal const string Cause = Prefix + "cause";

    /// <summary>The worker's explanation of the last failure, if it sent one.</summary>
    internal const string Reason = Prefix + "reason";

    /// <summary>Absent if the record was committed or not transactional.</summary>
    internal const string Transaction = Prefix + "transaction";

    /// <summary>Value of <see cref="Transaction"/>.</summary>
    internal const string Aborted = "aborted";

    /// <summary>Value of <see cref="Transaction"/>: the broker did not know the outcome yet.</summary>
    internal const string Undecided = "undecided";

    /// <summary>Replaces <see cref="Prefix"/> in the headers of the first failure, if a letter fails again.</summary>
    internal const string OriginalPrefix = Prefix + "original.";

    internal static IReadOnlyList<string> All { get; } =
    [Topic, Partition, Offset, Group, DeliveryCount, Message, TopicId, Timestamp, Cause, Reason, Transaction];
}

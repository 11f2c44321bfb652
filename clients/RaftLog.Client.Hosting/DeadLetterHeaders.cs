namespace RaftLog.Client.Hosting;

/// <summary>
/// Headers that describe a dead-lettered record's origin and failure. Their values are text. They follow the record's
/// original headers; if the record was dead-lettered more than once, the last header of each name applies.
/// Records in retry topics have the same headers.
/// </summary>
public static class DeadLetterHeaders
{
    /// <summary>The source topic.</summary>
    public const string Topic = "raftlog-dlq-topic";

    /// <summary>The source topic's id in Kafka's base64 form. Absent if the cluster has no topic ids.</summary>
    public const string TopicId = "raftlog-dlq-topic-id";

    /// <summary>The source partition.</summary>
    public const string Partition = "raftlog-dlq-partition";

    /// <summary>The offset in the source partition.</summary>
    public const string Offset = "raftlog-dlq-offset";

    /// <summary>
    /// The original timestamp in ISO 8601 format. The dead letter's own timestamp is the time of the failure.
    /// </summary>
    public const string Timestamp = "raftlog-dlq-timestamp";

    /// <summary>The group whose handler failed.</summary>
    public const string Group = "raftlog-dlq-group";

    /// <summary>The number of attempts.</summary>
    public const string Attempts = "raftlog-dlq-attempts";

    /// <summary>The type of the last exception.</summary>
    public const string Exception = "raftlog-dlq-exception";

    /// <summary>The message of the last exception, truncated to 1,000 characters.</summary>
    public const string Message = "raftlog-dlq-message";
}

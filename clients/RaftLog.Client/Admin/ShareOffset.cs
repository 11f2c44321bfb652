namespace RaftLog.Client;

/// <summary>A share group's progress in one partition.</summary>
public sealed class ShareOffset
{
    /// <summary>All records below this offset are finished.</summary>
    public long StartOffset { get; init; }

    /// <summary>The number of unfinished records, including those counted below; null if unknown.</summary>
    public long? Lag { get; init; }

    /// <summary>The number of records that members have locked; null with Apache Kafka.</summary>
    public long? InFlight { get; init; }

    /// <summary>The number of records that wait for a retry or their scheduled time; null with Apache Kafka.</summary>
    public long? Waiting { get; init; }

    /// <summary>The number of failed records whose dead letters are not written yet; null with Apache Kafka.</summary>
    public long? PendingDeadLetters { get; init; }

    /// <summary>The age of the oldest unfinished record; zero if there is none, and null if it is unknown.</summary>
    public TimeSpan? OldestAge { get; init; }
}

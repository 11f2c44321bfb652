using RaftLog.Primitives;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>The broker services that share delivery needs. Called on pumps and I/O threads; must not block.</summary>
public interface IShareHost
{
    /// <summary>Returns a group's current settings for a partition.</summary>
    ShareSettings SettingsOf(PublishedPartition partition, string groupId);

    /// <summary>Starts writing dead letters, and calls <paramref name="completed"/> once, on any thread.</summary>
    void WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed);
}

/// <summary>Records that need dead letters.</summary>
/// <param name="Partition">The source partition.</param>
/// <param name="GroupId">The share group in which the records failed.</param>
/// <param name="Ranges">The failed offsets, in order.</param>
/// <param name="Batches">
/// The batches with those offsets, valid until the write completes. Retention or compaction may have removed records.
/// </param>
/// <param name="Failures">The number of the group's writes that have failed on this leader.</param>
/// <param name="AbortedBetween">
/// Lists the source's aborted transactions in a range of stable offsets. May block.
/// </param>
public sealed record FailedRecords(
    PublishedPartition Partition,
    string GroupId,
    IReadOnlyList<ShareRange> Ranges,
    IReadOnlyList<ReadOnlyMemory<byte>> Batches,
    int Failures,
    Func<Offset, Offset, AbortedTransactions> AbortedBetween
);

/// <summary>The result of a dead-letter write.</summary>
/// <param name="IsWritten">True if the letters below <see cref="End"/> are committed.</param>
/// <param name="Failure">
/// The reason to try again. If nothing is written and there is no failure, the group no longer has a dead-letter topic.
/// </param>
public readonly record struct DeadLetterOutcome(bool IsWritten, string? Failure = null)
{
    /// <summary>The end of the offsets that the write has covered or attempted; null for all of them.</summary>
    public Offset? End { get; init; }
}

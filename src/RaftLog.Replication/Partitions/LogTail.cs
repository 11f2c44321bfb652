using RaftLog.Primitives;
using RaftLog.Replication.Producers;

namespace RaftLog.Replication.Partitions;

/// <summary>The uncommitted records and open transactions at a log's end.</summary>
/// <param name="CommittedEnd">A later leader may have replaced the records starting at this offset.</param>
/// <param name="End">The log end offset.</param>
/// <param name="LastAppendTimeMs">The append time of the newest batch, in Unix ms; 0 if there is none.</param>
/// <param name="OpenTransactions">The producers with open transactions.</param>
public sealed record LogTail(
    Offset CommittedEnd,
    Offset End,
    long LastAppendTimeMs,
    IReadOnlyList<ProducerDescription> OpenTransactions
)
{
    /// <summary>A mirror's transactions are omitted, because they end as they do at its source.</summary>
    internal static LogTail Of(PartitionState state, Offset committedEnd, Offset end)
    {
        List<ProducerDescription> open = [];
        for (var producer = state.Producers.FirstInTransaction; producer is not null; producer = producer.Next)
            open.Add(producer.Describe());
        return new(
            committedEnd,
            end,
            Math.Max(0, state.Producers.LastAppendTimeMs),
            state.Mirror.State.AwaitsPromotion ? [] : open
        );
    }
}

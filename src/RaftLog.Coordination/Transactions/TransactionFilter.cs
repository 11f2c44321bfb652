using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// The filters of a ListTransactions request (KIP-664, 994). The handler applies the pattern filter of KIP-1152.
/// </summary>
public sealed class TransactionFilter(ListTransactionsRequest request)
{
    /// <summary>
    /// Kafka has two states that <see cref="TransactionStatus"/> lacks, and tools may filter on them.
    /// </summary>
    private static readonly string[] KnownStates = [.. Enum.GetNames<TransactionStatus>(), "Dead", "PrepareEpochFence"];

    private readonly HashSet<string> _states = [.. request.StateFilters];

    // A sorted set replaces a hash set here, because a client can choose producer ids whose hash codes collide.
    private readonly SortedSet<long> _producerIds = new(request.ProducerIdFilters);
    private readonly long _durationMs = request.DurationFilter;

    /// <summary>The requested state names that are not valid states.</summary>
    public IEnumerable<string> UnknownStates => _states.Except(KnownStates);

    /// <summary>
    /// True if the transaction passes the filters. As in Kafka, the duration is measured from the latest start, even if
    /// that transaction has ended.
    /// </summary>
    public bool Matches(StoredTransaction stored, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(stored);
        return (_states.Count == 0 || _states.Contains(stored.Status.ToString()))
            && (_producerIds.Count == 0 || _producerIds.Contains(stored.Producer.Id))
            && (_durationMs < 0 || nowMs - stored.StartedMs > _durationMs);
    }
}

using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Transactions;

/// <summary>Which transactional ids a ListTransactions asks for (KIP-664, 994). The handler matches the pattern of KIP-1152.</summary>
public sealed class TransactionFilter(ListTransactionsRequest request)
{
    /// <summary>Kafka has two more than <see cref="TransactionStatus"/>, which tools may name.</summary>
    private static readonly string[] KnownStates = [.. Enum.GetNames<TransactionStatus>(), "Dead", "PrepareEpochFence"];

    private readonly HashSet<string> _states = [.. request.StateFilters];

    // Sorted, because a client can choose numbers whose hash codes collide.
    private readonly SortedSet<long> _producerIds = new(request.ProducerIdFilters);
    private readonly long _durationMs = request.DurationFilter;

    /// <summary>What was asked for as a state and is none.</summary>
    public IEnumerable<string> UnknownStates => _states.Except(KnownStates);

    /// <summary>Whether an id is to be listed. As in Kafka, a duration counts from the latest start, whether or not that transaction has ended.</summary>
    public bool Passes(StoredTransaction stored, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(stored);
        return (_states.Count == 0 || _states.Contains(stored.Status.ToString()))
            && (_producerIds.Count == 0 || _producerIds.Contains(stored.Producer.Id))
            && (_durationMs < 0 || nowMs - stored.StartedMs > _durationMs);
    }
}

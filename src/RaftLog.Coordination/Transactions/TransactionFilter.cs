using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Transactions;

/// <summary>Which transactional ids a ListTransactions asks for (KIP-664, 994, 1152).</summary>
public sealed class TransactionFilter
{
    /// <summary>Kafka has two more than <see cref="TransactionStatus"/>, which tools may name.</summary>
    private static readonly string[] KnownStates = [.. Enum.GetNames<TransactionStatus>(), "Dead", "PrepareEpochFence"];

    private readonly HashSet<string> _states;
    private readonly HashSet<long> _producerIds;
    private readonly long _durationMs;
    private readonly TopicPattern? _pattern;

    private TransactionFilter(ListTransactionsRequest request, TopicPattern? pattern) =>
        (_states, _producerIds, _durationMs, _pattern) = ([.. request.StateFilters], [.. request.ProducerIdFilters], request.DurationFilter, pattern);

    /// <summary>What was asked for as a state and is none.</summary>
    public IEnumerable<string> UnknownStates => _states.Except(KnownStates);

    /// <summary>False when the request's pattern is no regular expression of RE2.</summary>
    public static bool TryCreate(ListTransactionsRequest request, [NotNullWhen(true)] out TransactionFilter? filter)
    {
        ArgumentNullException.ThrowIfNull(request);
        TopicPattern? pattern = null;
        var isValid = string.IsNullOrEmpty(request.TransactionalIdPattern) || TopicPattern.TryParse(request.TransactionalIdPattern, out pattern, out _);
        filter = isValid ? new TransactionFilter(request, pattern) : null;
        return filter is not null;
    }

    /// <summary>Whether an id is to be listed. As in Kafka, a duration counts from the latest start, whether or not that transaction has ended.</summary>
    public bool Passes(string transactionalId, StoredTransaction stored, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(stored);
        return (_states.Count == 0 || _states.Contains(stored.Status.ToString()))
            && (_producerIds.Count == 0 || _producerIds.Contains(stored.Producer.Id))
            && (_durationMs < 0 || nowMs - stored.StartedMs > _durationMs)
            && (_pattern?.Matches(transactionalId) ?? true);
    }
}

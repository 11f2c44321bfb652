using RaftLog.Simulator.Transactions;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that a transaction's producer and all consumers of all partitions always agree on whether it committed. Does
/// not consult the coordinator.
/// </summary>
internal sealed class TransactionFates
{
    private const string Atomic = "AtomicAcrossPartitions";

    private readonly HashSet<int> _askedToCommit = [];
    private readonly Dictionary<int, (bool IsCommitted, string Observer)> _observed = [];
    private readonly List<(TransactionalBatch Batch, Offset Offset)> _acknowledged = [];
    private int _begun;

    /// <summary>The number of a new transaction.</summary>
    internal int Begin() => ++_begun;

    internal void Acknowledged(TransactionalBatch batch, Offset offset) => _acknowledged.Add((batch, offset));

    internal void AsksToCommit(int transaction) => _askedToCommit.Add(transaction);

    internal void Observe(int transaction, bool isCommitted, string observer)
    {
        if (isCommitted && !_askedToCommit.Contains(transaction))
            throw new ViolationException(
                "AbortedIsNeverVisible",
                $"{observer} sees transaction {transaction}, which its producer has not committed"
            );
        if (_observed.TryAdd(transaction, (isCommitted, observer)) || _observed[transaction].IsCommitted == isCommitted)
            return;
        throw new ViolationException(
            Atomic,
            $"transaction {transaction} is {(isCommitted ? "committed" : "aborted")} for {observer}, and was not for {_observed[transaction].Observer}"
        );
    }

    /// <summary>
    /// Checks that a consumer at the end of the log has seen every untrimmed committed record, or a later record with
    /// the same key.
    /// </summary>
    internal void RequireCommitted(int group, Offset logStart, Dictionary<byte, Offset> latest)
    {
        foreach (var (batch, offset) in _acknowledged)
        {
            if (
                batch.Group != group
                || offset < logStart
                || !_observed.GetValueOrDefault(batch.Transaction).IsCommitted
            )
                continue;
            if (latest.TryGetValue(batch.Key, out var seen) && seen >= offset)
                continue;
            throw new ViolationException(
                Atomic,
                $"transaction {batch.Transaction} is committed, and its record at {offset} of group {group} cannot be read"
            );
        }
    }
}

using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Claims;

internal enum TransactionOutcome
{
    /// <summary>The producer has not asked for a commit.</summary>
    Aborted,

    /// <summary>The producer has asked for a commit, which was not acknowledged.</summary>
    Unknown,

    Committed,
}

internal sealed class Transaction(string transactionalId, TimeSpan begunAt, ILookup<TopicPartition, string> records)
{
    internal string Id => transactionalId;

    internal TimeSpan BegunAt => begunAt;

    internal ILookup<TopicPartition, string> Records => records;

    internal TransactionOutcome Outcome { get; set; }

    internal TimeSpan? EndRequestedAt { get; set; }

    internal TimeSpan? CommittedAt { get; set; }

    public override string ToString() => $"the transaction that {transactionalId} began at {begunAt.TotalSeconds:F4}";
}

/// <summary>Checks the promises of transactions.</summary>
internal sealed class TransactionLedger(World world, Losses losses)
{
    private readonly List<Transaction> _transactions = [];
    private readonly Dictionary<string, Transaction> _byValue = [];

    internal Transaction Begin(string transactionalId, ILookup<TopicPartition, string> records)
    {
        var transaction = new Transaction(transactionalId, world.Now, records);
        _transactions.Add(transaction);
        foreach (var value in records.SelectMany(static values => values))
            _byValue.Add(value, transaction);
        return transaction;
    }

    internal void ReadCommitted(IEnumerable<Record> records)
    {
        foreach (var record in records)
        {
            if (_byValue.GetValueOrDefault(record.Value) is { Outcome: TransactionOutcome.Aborted } transaction)
                world.Fail("AbortedRecordsStayHidden", $"{record} is visible, but {transaction} was not committed");
        }
    }

    internal void Check(FinalLog log)
    {
        ReadCommitted(log.Visible);
        var stored = log.Stored.Select(static record => record.Value).ToHashSet();
        var visible = log.Visible.Select(static record => record.Value).ToHashSet();
        foreach (var transaction in _transactions)
        {
            var isCommitted =
                transaction.Outcome == TransactionOutcome.Committed
                || transaction.Records.Any(values => values.Any(visible.Contains));
            foreach (
                var values in transaction.Records.Where(values =>
                    isCommitted && !values.All(value => visible.Contains(value) || log.Trimmed.Contains(value))
                )
            )
                CheckHidden(transaction, values.Key, isStored: values.All(stored.Contains));
        }
    }

    /// <summary>Checks a partition in which a committed transaction is not completely visible.</summary>
    private void CheckHidden(Transaction transaction, TopicPartition partition, bool isStored)
    {
        var undoing = losses
            .Of(partition)
            .Where(loss => loss.MayUndo(transaction.BegunAt, transaction.CommittedAt))
            .ToList();

        // Once the coordinator knows of an election, it must reject the commit.
        var hadElection = undoing.Exists(loss => loss.IsElection && transaction.EndRequestedAt <= loss.SettledAt);

        // A copy is consistent per partition, and the election of a coordinator may lose its decision.
        if (
            undoing.Exists(static loss => !loss.IsElection)
            || losses
                .Of(TopicNames.TransactionState)
                .Any(loss => loss.IsElection && loss.SettledAt >= transaction.BegunAt)
        )
            return;
        if (!hadElection || isStored)
            world.Fail("TransactionsAreAtomic", $"{transaction} is committed, but not visible in {partition}");
        else if (
            !losses.Messages.Exists(each =>
                each.Partition == partition && each.Text.Contains(transaction.Id, StringComparison.Ordinal)
            )
        )
            world.Fail("LostTransactionsAreNamed", $"{transaction} has lost records in {partition}");
    }
}

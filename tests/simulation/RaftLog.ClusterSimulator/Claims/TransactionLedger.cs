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
    internal TimeSpan BegunAt => begunAt;

    internal ILookup<TopicPartition, string> Records => records;

    internal TransactionOutcome Outcome { get; set; }

    public override string ToString() => $"the transaction that {transactionalId} began at {begunAt.TotalSeconds:F4}";
}

/// <summary>Checks the promises of transactions.</summary>
internal sealed class TransactionLedger(World world, UncleanElections elections)
{
    private const char Separator = '>';

    private readonly List<Transaction> _transactions = [];
    private readonly Dictionary<string, Transaction> _byValue = [];

    /// <summary>Returns the processor's output. Each attempt writes a different value.</summary>
    internal static string OutputOf(string input, string attempt) => $"{input}{Separator}{attempt}";

    /// <summary>Describes an input that has no output or several. Returns null if there is none.</summary>
    internal static string? FindMismatch(List<Record> inputs, List<Record> outputs)
    {
        var byInput = outputs.ToLookup(static output => output.Value.Split(Separator)[0]);
        return inputs
            .Where(input => byInput[input.Value].Count() != 1)
            .Select(input => $"{input} has the outputs [{string.Join(", ", byInput[input.Value])}]")
            .FirstOrDefault();
    }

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
            foreach (var values in transaction.Records.Where(values => isCommitted && !values.All(visible.Contains)))
                CheckHidden(transaction, values.Key, isStored: values.All(stored.Contains));
        }
    }

    /// <summary>Checks a partition in which a committed transaction is not completely visible.</summary>
    private void CheckHidden(Transaction transaction, TopicPartition partition, bool isStored)
    {
        var hadElection = elections.Affected(partition, transaction.BegunAt);

        // An election may lose records or the coordinator's decision. The record ledger checks the first case.
        if ((hadElection && !isStored) || elections.Affected(TopicNames.TransactionState))
            return;
        var violation = new Violation(
            "TransactionsAreAtomic",
            $"{transaction} is committed, but not visible in {partition}"
        );
        world.Fail(violation, hadElection ? OpenFaults.ElectionAbortsAcknowledgedCommit : null);
    }
}

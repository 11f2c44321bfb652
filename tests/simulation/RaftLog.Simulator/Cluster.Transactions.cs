using RaftLog.Simulator.Transactions;

namespace RaftLog.Simulator;

/// <content>
/// Checks that after recovery no transaction stays open, even with its producer dead, and that all committed records
/// are readable.
/// </content>
public sealed partial class Cluster
{
    private void SettleTransactions()
    {
        if (_invariants.Transactions is not { } transactions)
            return;
        if (
            !RunUntil(20 * ElectionTimeoutMs, () => FindUnstable(transactions) is null)
            && FindUnstable(transactions) is { } problem
        )
            throw new ViolationException("TransactionsEnd", problem);
        foreach (var (leader, group) in PromisedLeaders())
        {
            var read = World.Start(leader, () => transactions.ReadAllAsync(leader, group));
            if (!read.IsCompleted && !RunUntil(BreakMaxMs, () => read.IsCompleted))
                throw new ViolationException("TransactionsEnd", $"reading group {group} does not end");
            read.GetAwaiter().GetResult();
        }

        transactions.End();
    }

    private string? FindUnstable(TransactionWorkload transactions) =>
        PromisedLeaders()
            .Select(led => transactions.FindUnstable(led.Leader, led.Group))
            .FirstOrDefault(static problem => problem.Length > 0);

    private IEnumerable<(Node Leader, int Group)> PromisedLeaders()
    {
        for (var group = 0; group < _groups.Count; group++)
        {
            if (!_unrecoverable.Contains(group) && _clients.Leader(group) is { } leader)
                yield return (leader, group);
        }
    }
}

namespace RaftLog.Cli.Transactions;

/// <summary><c>raftlog txn describe</c></summary>
internal sealed class TxnDescribe : Verb
{
    private readonly Argument<string> _id = Values.NameArgument("id", "The transactional id.");

    public TxnDescribe()
        : base(
            "describe",
            "Show the state and partitions of a transactional id's latest transaction.",
            "raftlog txn describe payments"
        ) => Add(_id);

    internal static Row RowOf(TransactionDescription transaction) =>
        new()
        {
            { "transactionalId", transaction.TransactionalId },
            { "state", transaction.State },
            { "producerId", transaction.ProducerId },
            { "producerEpoch", transaction.ProducerEpoch },
            { "started", transaction.StartedAt },
            { "timeoutMs", transaction.Timeout },
            {
                "partitions",
                Cell.Table(
                    transaction
                        .Partitions.OrderBy(static p => p.Topic, StringComparer.Ordinal)
                        .ThenBy(static p => p.Partition)
                        .Select(static p => new Row { { "topic", p.Topic }, { "partition", p.Partition } })
                )
            },
        };

    internal override async Task RunAsync(Invocation run) =>
        run.Output.Item(
            "Transaction",
            RowOf(await (await run.ConnectAdminAsync()).DescribeTransactionAsync(run.Get(_id), run.Token))
        );
}

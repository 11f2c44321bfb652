using RaftLog.Cli.Status;

namespace RaftLog.Cli.Transactions;

/// <summary><c>raftlog txn list</c></summary>
internal sealed class TxnList : Verb
{
    private readonly Option<string?> _topic = Values.Text(
        "--topic",
        "TOPIC",
        "List this topic's open transactions, and show which are hanging."
    );
    private readonly Option<TimeSpan?> _idleThreshold = OpenTransaction.IdleThresholdOption();

    public TxnList()
        : base(
            "list",
            "List the transactional ids with the state of their last transaction.",
            "raftlog txn list",
            "raftlog txn list --topic orders"
        )
    {
        Aliases.Add("ls");
        Add(_topic, NameKind.Topic);
        Add(_idleThreshold);
    }

    internal static Row RowOf(TransactionListing listing) =>
        new()
        {
            { "transactionalId", listing.TransactionalId },
            { "state", listing.State },
            { "producerId", listing.ProducerId },
        };

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        if (run.Get(_topic) is { } topic)
        {
            var open = await OpenTransaction.FindAsync(admin, topic, run.Get(_idleThreshold), run.Token);
            run.Output.List(
                "OpenTransactionList",
                open.Select(static one => one.ToRow()),
                $"No transaction is open in topic {topic}."
            );
            return;
        }

        var listings = await ClusterQueries.ListTransactionsAsync(run, admin);
        run.Output.List(
            "TransactionList",
            listings.Select(RowOf),
            "There are no transactional ids that you are authorized to describe."
        );
    }
}

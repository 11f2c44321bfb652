namespace RaftLog.Cli.Transactions;

/// <summary><c>raftlog txn abort</c></summary>
internal sealed class TxnAbort : Verb
{
    private const string Kind = "TransactionAbort";
    private const string StateTopic = "__transaction_state";

    private readonly Argument<string[]> _ids = Values.NamesArgument(
        "id",
        "Transactional ids. Their producers are fenced and must be restarted.",
        isOptional: true
    );
    private readonly Option<string?> _hangingIn = Values.Text(
        "--hanging-in",
        "TOPIC",
        "Abort this topic's hanging transactions, which no coordinator will complete."
    );
    private readonly Option<TimeSpan?> _idleThreshold = OpenTransaction.IdleThresholdOption();

    public TxnAbort()
        : base(
            "abort",
            "Abort open transactions to unblock read_committed consumers.",
            "raftlog txn abort payments",
            "raftlog txn abort --hanging-in orders"
        )
    {
        Add(_ids);
        Add(_hangingIn, NameKind.Topic);
        Add(_idleThreshold);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (ids, topic) = (run.Get(_ids), run.Get(_hangingIn));
        if ((ids.Length == 0) == (topic is null))
            throw run.UsageError("Specify either transactional ids or --hanging-in.");
        var admin = await run.ConnectAdminAsync();
        var changes = topic is null
            ? await FenceAsync(admin, ids, run.Token)
            : await AbortHangingAsync(admin, topic, run.Get(_idleThreshold), run.Token);
        if (changes.Count == 0)
            run.Output.List(
                Kind,
                [],
                run.WithConnectionFlags(
                    $"Topic {topic} has no hanging transactions. List its open transactions: raftlog txn list --topic {topic}"
                )
            );
        else
            await run.ConfirmAndApplyAsync(Kind, changes);
    }

    private static async Task<List<PlannedChange>> FenceAsync(AdminClient admin, string[] ids, CancellationToken ct)
    {
        var changes = new List<PlannedChange>();
        foreach (var id in ids.Distinct())
        {
            var transaction = await admin.DescribeTransactionAsync(id, ct);
            if (transaction.State != "Ongoing")
            {
                var advice = transaction.State.StartsWith("Prepare", StringComparison.Ordinal)
                    ? "The outcome is already decided. The transaction completes when all its partitions accept writes. Check them: raftlog cluster health"
                    : "If consumers are still blocked: raftlog txn list --topic TOPIC";
                throw new CliException(
                    ExitCode.Conflict,
                    "Nothing was aborted.",
                    $"The transaction of {id} is not open: its state is {transaction.State}.",
                    advice
                );
            }

            changes.Add(
                new PlannedChange(
                    $"abort the transaction of {id}, and fence its producer",
                    $"Fenced the producer of {id}, which aborts its transaction.",
                    TxnDescribe.RowOf(transaction),
                    () => admin.FenceProducerAsync(id, ct)
                )
            );
        }

        return changes;
    }

    private static async Task<List<PlannedChange>> AbortHangingAsync(
        AdminClient admin,
        string topic,
        TimeSpan? idleThreshold,
        CancellationToken ct
    )
    {
        var hanging = (await OpenTransaction.FindAsync(admin, topic, idleThreshold, ct)).FindAll(static open =>
            open.IsHanging
        );
        if (hanging.Exists(static open => open.CoordinatorState is null))
            await RequireCoordinatorsAsync(admin, ct);
        return hanging.ConvertAll(Abort);

        PlannedChange Abort(OpenTransaction open)
        {
            var what =
                $"the transaction of producer {open.Producer.ProducerId} in {open.Partition} from offset {open.Producer.TransactionStartOffset}";
            var caveat = open.CoordinatorState is null
                ? ", which belongs to no transactional id that you are authorized to describe"
                : "";
            return new PlannedChange($"abort {what}{caveat}", $"Aborted {what}.", open.ToRow(), () =>
                admin.AbortTransactionAsync(open.Partition, open.Producer, ct)
            );
        }
    }

    /// <summary>
    /// Checks that all transaction coordinators are available. Listings silently omit an unavailable coordinator's ids,
    /// so its live transactions would appear to be hanging.
    /// </summary>
    private static async Task RequireCoordinatorsAsync(AdminClient admin, CancellationToken ct)
    {
        if (
            !await admin
                .DescribeTopicsAsync(ct)
                .AnyAsync(
                    static topic => topic.Name == StateTopic && topic.Partitions.Any(static p => p.Leader < 0),
                    ct
                )
        )
            return;
        throw new CliException(
            ExitCode.Conflict,
            "Nothing was aborted.",
            $"A partition of {StateTopic} has no leader, so a transaction that appears to be hanging may still be active.",
            "raftlog cluster health"
        );
    }
}

namespace RaftLog.Cli.Transactions;

/// <summary>An open transaction in one partition. It blocks read_committed consumers there.</summary>
/// <param name="Producer">The producer that opened the transaction.</param>
/// <param name="CoordinatorState">
/// The coordinator's description of the transaction, or null if no coordinator lists it.
/// </param>
/// <param name="IsHanging">True if the transaction is hanging: no coordinator will complete it.</param>
internal sealed record OpenTransaction(
    TopicPartition Partition,
    ProducerDescription Producer,
    TransactionDescription? CoordinatorState = null,
    bool IsHanging = false
)
{
    /// <summary>The default of <c>transaction.max.timeout.ms</c>.</summary>
    private static readonly TimeSpan IdleThresholdDefault = TimeSpan.FromMinutes(15);

    internal static Option<TimeSpan?> IdleThresholdOption() =>
        Values.Duration(
            "--silent-for",
            "Treat a transaction that no coordinator lists as hanging once its producer has been idle this long. Default: 15m."
        );

    /// <summary>
    /// Finds a topic's open transactions. Coordinators omit ids that the user may not describe, so an unlisted
    /// transaction counts as hanging only after its producer has been idle for <paramref name="idleThreshold"/>.
    /// </summary>
    internal static async Task<List<OpenTransaction>> FindAsync(
        AdminClient admin,
        string topic,
        TimeSpan? idleThreshold,
        CancellationToken ct
    )
    {
        await admin.DescribeTopicAsync(topic, ct);
        var open = await ListOpenAsync(admin, topic, ct);
        var producers = open.Select(static one => one.Producer.ProducerId).ToHashSet();
        var known = new Dictionary<long, TransactionDescription>();
        await foreach (
            var listing in admin.ListTransactionsAsync(ct).Where(listing => producers.Contains(listing.ProducerId))
        )
            known[listing.ProducerId] = await admin.DescribeTransactionAsync(listing.TransactionalId, ct);

        // List the producers again: a transaction that completed in the meantime would appear to be hanging.
        var before = open.Select(KeyOf).ToHashSet();
        return [.. (await ListOpenAsync(admin, topic, ct)).Where(one => before.Contains(KeyOf(one))).Select(Classify)];

        OpenTransaction Classify(OpenTransaction one) =>
            known.TryGetValue(one.Producer.ProducerId, out var transaction)
                ? one with
                {
                    CoordinatorState = transaction,
                    IsHanging = !transaction.Partitions.Contains(one.Partition),
                }
                : one with
                {
                    IsHanging =
                        one.Producer.LastTimestamp is not { } last
                        || DateTimeOffset.UtcNow - last > (idleThreshold ?? IdleThresholdDefault),
                };

        static (TopicPartition, long, long?) KeyOf(OpenTransaction one) =>
            (one.Partition, one.Producer.ProducerId, one.Producer.TransactionStartOffset);
    }

    internal Row ToRow() =>
        new()
        {
            { "topic", Partition.Topic },
            { "partition", Partition.Partition },
            { "startOffset", Producer.TransactionStartOffset },
            { "producerId", Producer.ProducerId },
            { "transactionalId", CoordinatorState?.TransactionalId },
            { "state", IsHanging ? "Hanging" : CoordinatorState?.State ?? "Unknown" },
            { "lastWrite", Producer.LastTimestamp },
        };

    private static async Task<List<OpenTransaction>> ListOpenAsync(
        AdminClient admin,
        string topic,
        CancellationToken ct
    ) =>
        [
            .. from partition in await admin.DescribeProducersAsync(topic, ct)
            orderby partition.Key
            from producer in partition.Value
            where producer.TransactionStartOffset is not null
            select new OpenTransaction(new TopicPartition(topic, partition.Key), producer),
        ];
}

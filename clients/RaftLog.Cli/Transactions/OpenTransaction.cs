namespace RaftLog.Cli.Transactions;

/// <summary>A transaction that is open in a partition, so that readers of committed records wait there.</summary>
/// <param name="Partition">Where.</param>
/// <param name="Producer">Whose.</param>
/// <param name="Known">What the producer's coordinator says; null when none admits to it.</param>
/// <param name="Hangs">True when nobody is going to end it.</param>
internal sealed record OpenTransaction(TopicPartition Partition, ProducerDescription Producer, TransactionDescription? Known = null, bool Hangs = false)
{
    /// <summary>The default of <c>transaction.max.timeout.ms</c>.</summary>
    private static readonly TimeSpan SilenceDefault = TimeSpan.FromMinutes(15);

    internal static Option<TimeSpan?> SilenceOption() =>
        Values.Duration("--silent-for", "How long a producer that no coordinator knows must not have written for its transaction to hang; 15m by default.");

    /// <summary>Coordinators say nothing of ids that the user may not see, so one that they do not know hangs only after a long <paramref name="silence"/>.</summary>
    internal static async Task<List<OpenTransaction>> FindAsync(AdminClient admin, string topic, TimeSpan? silence, CancellationToken ct)
    {
        await admin.DescribeTopicAsync(topic, ct);
        var open = await OpenInAsync(admin, topic, ct);
        var producers = open.Select(static one => one.Producer.ProducerId).ToHashSet();
        var known = new Dictionary<long, TransactionDescription>();
        await foreach (var listing in admin.ListTransactionsAsync(ct).Where(listing => producers.Contains(listing.ProducerId)))
            known[listing.ProducerId] = await admin.DescribeTransactionAsync(listing.TransactionalId, ct);

        // One that has ended meanwhile would seem to hang.
        var before = open.Select(KeyOf).ToHashSet();
        return [.. (await OpenInAsync(admin, topic, ct)).Where(one => before.Contains(KeyOf(one))).Select(Judge)];

        OpenTransaction Judge(OpenTransaction one) => known.TryGetValue(one.Producer.ProducerId, out var transaction)
            ? one with { Known = transaction, Hangs = !transaction.Partitions.Contains(one.Partition) }
            : one with { Hangs = one.Producer.LastTimestamp is not { } last || DateTimeOffset.UtcNow - last > (silence ?? SilenceDefault) };

        static (TopicPartition, long, long?) KeyOf(OpenTransaction one) => (one.Partition, one.Producer.ProducerId, one.Producer.TransactionStartOffset);
    }

    internal Row ToRow() => new()
    {
        { "topic", Partition.Topic },
        { "partition", Partition.Partition },
        { "startOffset", Producer.TransactionStartOffset },
        { "producerId", Producer.ProducerId },
        { "transactionalId", Known?.TransactionalId },
        { "state", Hangs ? "Hanging" : Known?.State ?? "Unknown" },
        { "lastWrite", Producer.LastTimestamp },
    };

    private static async Task<List<OpenTransaction>> OpenInAsync(AdminClient admin, string topic, CancellationToken ct) =>
    [
        .. from partition in await admin.DescribeProducersAsync(topic, ct)
           orderby partition.Key
           from producer in partition.Value
           where producer.TransactionStartOffset is not null
           select new OpenTransaction(new TopicPartition(topic, partition.Key), producer),
    ];
}

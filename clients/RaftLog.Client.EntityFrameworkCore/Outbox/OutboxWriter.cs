using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Adds records to the contexts of one type, and signals their commits. It is an interceptor of those contexts, which
/// is also how a context finds it. Thread-safe.
/// </summary>
internal sealed class OutboxWriter(OutputSerializer serializer, TimeProvider time)
    : DbTransactionInterceptor,
        ISaveChangesInterceptor
{
    private readonly ConditionalWeakTable<DbContext, AddedRows> _added = [];

    /// <summary>Set after a transaction with records has committed in this process.</summary>
    internal AsyncSignal Commits { get; } = new();

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (eventData.Context is not { } context || !_added.TryGetValue(context, out var added))
            return result;
        var current = context.Database.CurrentTransaction?.TransactionId;
        if (added.HasUnsaved(context, transaction => transaction != current))
            throw new InvalidOperationException(
                "A record was added in a transaction that has rolled back, and would be published now. Call ChangeTracker.Clear() after the rollback."
            );
        added.Unsaved.Clear();
        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(SavingChanges(eventData, result));

    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) =>
        eventData.Context is { } context
        && _added.TryGetValue(context, out var added)
        && added.HasUnsaved(context, each => each == eventData.TransactionId)
            ? throw new InvalidOperationException(
                "The transaction would commit without a record that was added in it. Call SaveChanges before Commit."
            )
            : result;

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(TransactionCommitting(transaction, eventData, result));

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context is not { } context || !_added.TryGetValue(context, out var added))
            return result;
        new OutboxTable(context).DetachSaved(added.Tracked);
        if (context.Database.CurrentTransaction is not null || !added.AwaitsCommit)
            return result;
        added.AwaitsCommit = false;
        if ((context.Database.GetEnlistedTransaction() ?? Transaction.Current) is { } ambient)
            ambient.TransactionCompleted += (_, _) => Commits.Set();
        else
            Commits.Set();
        return result;
    }

    public ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(SavedChanges(eventData, result));

    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (eventData.Context is not { } context || !_added.TryGetValue(context, out var added) || !added.AwaitsCommit)
            return;
        added.AwaitsCommit = false;
        Commits.Set();
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    internal static OutboxWriter Of(DbContext context) =>
        Interceptors.Find<OutboxWriter>(context)
        ?? throw new InvalidOperationException(
            $"This {context.GetType().Name} has no outbox. Call AddRaftLog().AddOutbox<{context.GetType().Name}>(), and get the context from dependency injection."
        );

    internal async Task<Guid> AddAsync<TKey, TValue>(
        DbContext context,
        string topic,
        TKey key,
        TValue value,
        RecordOptions options,
        CancellationToken ct
    )
    {
        // A record that can never be sent should fail its transaction, and not wait in the table.
        ArgumentNullException.ThrowIfNull(topic);
        if (
            topic is "." or ".."
            || topic.Length is 0 or > OutboxTable.TopicLengthMax
            || !topic.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
        )
            throw new ArgumentException(
                $"'{topic}' is no topic name, which has 1 to {OutboxTable.TopicLengthMax} letters, digits, dots, underscores and hyphens.",
                nameof(topic)
            );
        ArgumentOutOfRangeException.ThrowIfNegative(options.Partition ?? 0, nameof(options));
        var record = await serializer.SerializeAsync(topic, key, value, options, ct).ConfigureAwait(false);
        var partitioner = record.Options.Partitioner?.Kind
            ?? (
                options.Partition is not null
                    ? default(PartitionerKind)
                    : throw new ArgumentException(
                        "The outbox cannot store the producer's CustomPartitioner. Set RecordOptions.Partition instead.",
                        nameof(options)
                    )
            );
        var id = Guid.CreateVersion7(time.GetUtcNow());
        var added = _added.GetOrCreateValue(context);
        var row = new OutboxTable(context).Add(id, record, partitioner, time.GetUtcNow().ToUnixTimeMilliseconds());
        added.Tracked.Add(row);
        if (context.Database.CurrentTransaction is { } transaction)
            added.Unsaved.Add((row, transaction.TransactionId));
        added.AwaitsCommit = true;
        return id;
    }

    /// <summary>
    /// The records of one context. A pooled context keeps this object, which costs at most one needless query.
    /// </summary>
    private sealed class AddedRows
    {
        internal List<Row> Tracked { get; } = [];

        /// <summary>The rows that were added in an explicit transaction since the last call of SaveChanges.</summary>
        internal List<(Row Row, Guid Transaction)> Unsaved { get; } = [];

        internal bool AwaitsCommit { get; set; }

        internal bool HasUnsaved(DbContext context, Predicate<Guid> inTransaction) =>
            Unsaved.Exists(each =>
                inTransaction(each.Transaction)
                && context.Set<Row>(OutboxTable.Name).Entry(each.Row).State == EntityState.Added
            );
    }
}

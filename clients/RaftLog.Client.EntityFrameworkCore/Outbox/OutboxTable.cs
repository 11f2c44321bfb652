using Microsoft.EntityFrameworkCore.Metadata.Builders;
using RaftLog.Client.Hosting.ExactlyOnce;
using static Microsoft.EntityFrameworkCore.EF;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The table of unsent records (ADR 0045). Every statement of the relay commits by itself, so a paused relay holds no
/// lock. The column names are a stored format.
/// </summary>
internal sealed class OutboxTable(DbContext context)
{
    internal const string Name = "RaftLogOutbox";
    internal const int TopicLengthMax = 249;

    /// <summary>Two parameters for each record stay within the 2,100 that SQL Server accepts.</summary>
    private const int RecordsMax = 1000;

    private const string Sequence = "Sequence";
    private const string Id = "Id";
    private const string Topic = "Topic";
    private const string KeyHash = "KeyHash";
    private const string Size = "Size";
    private const string Key = "Key";
    private const string Value = "Value";
    private const string Headers = "Headers";
    private const string Partition = "Partition";
    private const string Partitioner = "Partitioner";
    private const string TimestampMs = "TimestampMs";
    private const string CreatedAtMs = "CreatedAtMs";
    private const string Error = "Error";

    /// <summary>The key's hash while the record is held, and otherwise 0. One index then serves all queries.</summary>
    private const string Hold = "Hold";

    private const int ErrorLengthMax = 1000;

    /// <summary>Larger records are read by a second query, once it is known that they fit the batch.</summary>
    private const int InlineBytesMax = 8 << 10;

    private IQueryable<Row> Rows => context.Set<Row>(Name).IgnoreQueryFilters();

    internal static void Define(EntityTypeBuilder<Row> table)
    {
        table.IndexerProperty<long>(Sequence).ValueGeneratedOnAdd();
        table.IndexerProperty<Guid>(Id);
        table.IndexerProperty<string>(Topic).HasMaxLength(TopicLengthMax).IsRequired();
        table.IndexerProperty<long>(KeyHash);
        table.IndexerProperty<int>(Size);
        table.IndexerProperty<byte[]>(Key).IsRequired(false);
        table.IndexerProperty<byte[]>(Value).IsRequired(false);
        table.IndexerProperty<byte[]>(Headers).IsRequired();
        table.IndexerProperty<int?>(Partition);
        table.IndexerProperty<int>(Partitioner);
        table.IndexerProperty<long?>(TimestampMs);
        table.IndexerProperty<long>(CreatedAtMs);
        table.IndexerProperty<long>(Hold);
        table.IndexerProperty<string>(Error).HasMaxLength(ErrorLengthMax).IsRequired(false);
        table.HasKey(Sequence);
        table.HasIndex(Hold, Sequence);
    }

    /// <summary>Tracks a new row.</summary>
    /// <exception cref="InvalidOperationException">The database does not number the rows.</exception>
    internal Row Add(Guid id, OutputRecord record, PartitionerKind partitioner, long nowMs)
    {
        var headers = OutboxRecord.Encode(
            record.Options.Headers?.Where(static each => each.Key != OutboxOptions.IdHeader) ?? []
        );

        // EF Core reads and writes null values of a property bag.
        var row = new Row
        {
            [Id] = id,
            [Topic] = record.Topic,
            [KeyHash] = OutboxRecord.HashOf(record.Topic, record.Key, id),
            [Size] = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0) + headers.Length,
            [Key] = record.Key!,
            [Value] = record.Value!,
            [Headers] = headers,
            [Partition] = record.Options.Partition!,
            [Partitioner] = (int)partitioner,
            [TimestampMs] = record.Options.Timestamp?.ToUnixTimeMilliseconds()!,
            [CreatedAtMs] = nowMs,
            [Hold] = 0L,
        };
        var entry = context.Set<Row>(Name).Add(row);
        if (entry.Property(Sequence).IsTemporary)
            return row;
        entry.State = EntityState.Detached;
        throw new InvalidOperationException(
            $"{Name}.{Sequence} is generated in this process, as by UseHiLo, so records would lose their order. Make it an identity column: modelBuilder.Entity(\"{Name}\").Property(\"{Sequence}\").UseIdentityColumn()."
        );
    }

    /// <summary>
    /// Stops tracking the rows that are saved, and removes them from the list. A long-lived context would otherwise
    /// keep all its records, and would find a duplicate key once the database reuses a number after a rollback.
    /// </summary>
    internal void DetachSaved(List<Row> rows)
    {
        var entries = rows.ConvertAll(context.Set<Row>(Name).Entry);
        foreach (var entry in entries.Where(static each => each.State == EntityState.Unchanged))
            entry.State = EntityState.Detached;
        rows.Clear();
        rows.AddRange(entries.Where(static each => each.State == EntityState.Added).Select(static each => each.Entity));
    }

    /// <summary>
    /// Reads the oldest records that are not held. There is no cursor, so a transaction that commits late is found.
    /// </summary>
    internal Task<List<OutboxRecord>> ReadNewAsync(long bytesMax, CancellationToken ct) =>
        ReadAsync(Rows.Where(static row => Property<long>(row, Hold) == 0), bytesMax, ct);

    /// <summary>Reads held records by key, each key from its oldest record.</summary>
    internal Task<List<OutboxRecord>> ReadHeldAsync(long afterKeyHash, long bytesMax, CancellationToken ct) =>
        ReadAsync(Rows.Where(row => Property<long>(row, Hold) > afterKeyHash), bytesMax, ct);

    internal Task HoldAsync(IReadOnlyCollection<OutboxRecord> records, CancellationToken ct) =>
        records.Count == 0
            ? Task.CompletedTask
            : RowsOf(records)
                .ExecuteUpdateAsync(
                    static set =>
                        set.SetProperty(row => Property<long>(row, Hold), row => Property<long>(row, KeyHash)),
                    ct
                );

    internal Task SetErrorAsync(IReadOnlyCollection<OutboxRecord> records, string error, CancellationToken ct) =>
        RowsOf(records)
            .ExecuteUpdateAsync(set => set.SetProperty(static row => Property<string>(row, Error), error), ct);

    internal Task DeleteAsync(IReadOnlyCollection<OutboxRecord> records, CancellationToken ct) =>
        RowsOf(records).ExecuteDeleteAsync(ct);

    /// <summary>Scans the table, because the ids have no index.</summary>
    internal Task DeleteAsync(List<Guid> ids, CancellationToken ct) =>
        ids.Count == 0
            ? Task.CompletedTask
            : Rows.Where(row => ids.Contains(Property<Guid>(row, Id))).ExecuteDeleteAsync(ct);

    /// <summary>Returns the time at which the oldest record was added; null if there is none.</summary>
    internal Task<long?> ReadOldestAsync(CancellationToken ct) =>
        Rows.OrderBy(static row => Property<long>(row, Sequence))
            .Select(static row => (long?)Property<long>(row, CreatedAtMs))
            .FirstOrDefaultAsync(ct);

    /// <summary>Returns some record that the cluster has rejected, or null.</summary>
    internal Task<OutboxRecord?> FindRejectedAsync(CancellationToken ct) =>
        Select(
                InOrder(
                    Rows.Where(static row => Property<long>(row, Hold) > 0 && Property<string?>(row, Error) != null)
                ),
                bytesMax: 0
            )
            .FirstOrDefaultAsync(ct);

    /// <summary>Fits a reason into its column. PostgreSQL stores no NUL character.</summary>
    internal static string ErrorOf(string reason) =>
        string.Concat(
            reason.Take(ErrorLengthMax).Select(static c => char.IsControl(c) || char.IsSurrogate(c) ? ' ' : c)
        );

    private static IQueryable<Row> InOrder(IQueryable<Row> rows) =>
        rows.OrderBy(static row => Property<long>(row, Hold)).ThenBy(static row => Property<long>(row, Sequence));

    /// <summary>
    /// The ids identify the rows, because a restored database reuses sequence numbers. Those use the index.
    /// </summary>
    private IQueryable<Row> RowsOf(IReadOnlyCollection<OutboxRecord> records)
    {
        var (numbers, ids) = (
            records.Select(static each => each.Sequence).ToList(),
            records.Select(static each => each.Id).ToList()
        );
        return Rows.Where(row =>
            numbers.Contains(Property<long>(row, Sequence)) && ids.Contains(Property<Guid>(row, Id))
        );
    }

    private async Task<List<OutboxRecord>> ReadAsync(IQueryable<Row> rows, long bytesMax, CancellationToken ct)
    {
        var all = await Select(InOrder(rows).Take(RecordsMax), InlineBytesMax).ToListAsync(ct).ConfigureAwait(false);
        var bytes = 0L;
        var batch = all.TakeWhile((each, index) => (bytes += each.Size) <= bytesMax || index == 0).ToList();
        if (batch.FindAll(static each => each.Size > InlineBytesMax) is not [_, ..] large)
            return batch;
        var whole = await Select(RowsOf(large), int.MaxValue)
            .ToDictionaryAsync(static each => each.Sequence, ct)
            .ConfigureAwait(false);

        // A row that is gone by now was published by another relay, or deleted by an operator.
        return
        [
            .. from each in batch
            where each.Size <= InlineBytesMax || whole.ContainsKey(each.Sequence)
            select whole.GetValueOrDefault(each.Sequence, each) with
            {
                IsKeyHeld = each.IsKeyHeld,
            },
        ];
    }

    private IQueryable<OutboxRecord> Select(IQueryable<Row> rows, int bytesMax)
    {
        var all = Rows;
        return rows.Select(row => new OutboxRecord
        {
            Sequence = Property<long>(row, Sequence),
            Id = Property<Guid>(row, Id),
            Topic = Property<string>(row, Topic),
            KeyHash = Property<long>(row, KeyHash),
            Size = Property<int>(row, Size),
            Key = Property<int>(row, Size) <= bytesMax ? Property<byte[]?>(row, Key) : null,
            Value = Property<int>(row, Size) <= bytesMax ? Property<byte[]?>(row, Value) : null,
            Headers = Property<int>(row, Size) <= bytesMax ? Property<byte[]?>(row, Headers) : null,
            Partition = Property<int?>(row, Partition),
            Partitioner = Property<int>(row, Partitioner),
            TimestampMs = Property<long?>(row, TimestampMs),
            Error = Property<string?>(row, Error),

            // The order forces the index. For EXISTS, PostgreSQL scans the table if most rows have the same value.
            IsKeyHeld =
                all.Select(other => Property<long>(other, Hold))
                    .Where(hold => hold >= Property<long>(row, KeyHash))
                    .OrderBy(hold => hold)
                    .FirstOrDefault() == Property<long>(row, KeyHash),
        });
    }
}

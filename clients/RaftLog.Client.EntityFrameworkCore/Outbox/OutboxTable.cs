using System.Data;
using System.Security.Cryptography;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using RaftLog.Client.Hosting.ExactlyOnce;
using static Microsoft.EntityFrameworkCore.EF;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The table of unsent records (ADR 0045). Every write of the relay commits by itself, so a paused relay holds no
/// row lock. The column names are a stored format.
/// </summary>
internal sealed class OutboxTable(DbContext context)
{
    internal const string Name = "RaftLogOutbox";
    internal const int TopicLengthMax = 249;

    /// <summary>Two parameters for each record stay within the 2,100 that SQL Server accepts.</summary>
    private const int RecordsMax = 1000;

    /// <summary>EF Core's limit for SQL Server's parameters allows no more rows in one statement.</summary>
    private const int RowsPerMergeMax = 200;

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

    /// <summary>Tracks a row whose insertion was rolled back. It gets a new number.</summary>
    internal void AddAgain(Row row)
    {
        row.Remove(Sequence);
        context.Set<Row>(Name).Add(row);
    }

    /// <summary>Selects the ids of those saved rows that the table still has.</summary>
    internal IQueryable<Guid> IdsAmong(List<Row> saved)
    {
        var numbers = saved.ConvertAll(static row => (long)row[Sequence]);
        return Rows.Where(row => numbers.Contains(Property<long>(row, Sequence)))
            .Select(static row => Property<Guid>(row, Id));
    }

    internal static Guid IdOf(Row row) => (Guid)row[Id];

    internal static string TopicOf(Row row) => (string)row[Topic];

    internal static bool HaveSameKey(Row a, Row b) =>
        TopicOf(a) == TopicOf(b) && ((byte[]?)a[Key]).AsSpan().SequenceEqual((byte[]?)b[Key]);

    /// <summary>Returns a text that is equal for rows that are alike.</summary>
    internal static string Describe(Row row, Likeness likeness) =>
        likeness switch
        {
            Likeness.Topic => TopicOf(row),
            Likeness.Key => $"{TopicOf(row)} {Convert.ToBase64String((byte[]?)row[Key] ?? [])}",
            _ => $"{Describe(row, Likeness.Key)} {Convert.ToBase64String(SHA256.HashData((byte[]?)row[Value] ?? []))}",
        };

    /// <summary>
    /// Reads the oldest records that are not held. There is no cursor, so a transaction that commits late is found.
    /// </summary>
    internal Task<List<OutboxRecord>> ReadNewAsync(long bytesMax, CancellationToken ct) =>
        ReadAsync(Rows.Where(static row => Property<long>(row, Hold) == 0), bytesMax, ct);

    /// <summary>Reads held records by key, each key from its oldest record.</summary>
    internal Task<List<OutboxRecord>> ReadHeldAsync(long afterKeyHash, long bytesMax, CancellationToken ct) =>
        ReadAsync(Rows.Where(row => Property<long>(row, Hold) > afterKeyHash), bytesMax, ct);

    /// <summary>
    /// Returns the hashes of those records' keys that have a held record. No query may run a subquery for each row: the
    /// table is usually empty, so its plan can scan a backlog each time.
    /// </summary>
    internal async Task<HashSet<long>> ReadHeldKeysAsync(List<OutboxRecord> records, CancellationToken ct)
    {
        if (!records.Exists(static each => each.IsAnyKeyHeld))
            return [];
        var hashes = records.Select(static each => each.KeyHash).Distinct().ToList();
        return await Rows.Select(static row => Property<long>(row, Hold))
            .Where(hold => hashes.Contains(hold))
            .Distinct()
            .ToHashSetAsync(ct)
            .ConfigureAwait(false);
    }

    internal Task HoldAsync(IReadOnlyCollection<OutboxRecord> records, CancellationToken ct) =>
        ChangeAsync(records, static sql => $"{sql.Column(Hold)} = {sql.Column(KeyHash)}", ct);

    internal Task SetErrorAsync(IReadOnlyCollection<OutboxRecord> records, string error, CancellationToken ct) =>
        ChangeAsync(records, sql => $"{sql.Column(Error)} = {sql.Parameter(Error, error)}", ct);

    internal Task DeleteAsync(IReadOnlyCollection<OutboxRecord> records, CancellationToken ct) =>
        ChangeAsync(records, assignment: null, ct);

    /// <summary>The ids have no index. A query scans the table without waiting for open transactions.</summary>
    internal async Task DeleteAsync(List<Guid> ids, CancellationToken ct)
    {
        if (ids.Count == 0)
            return;
        var found = Select(Rows.Where(row => ids.Contains(Property<Guid>(row, Id))), bytesMax: 0);
        await DeleteAsync(await found.ToListAsync(ct).ConfigureAwait(false), ct).ConfigureAwait(false);
    }

    /// <summary>Returns the lowest or the highest sequence number; null if the table is empty.</summary>
    internal Task<long?> ReadBoundAsync(bool isHighest, CancellationToken ct)
    {
        var numbers = Rows.Select(static row => (long?)Property<long>(row, Sequence));
        return isHighest ? numbers.MaxAsync(ct) : numbers.MinAsync(ct);
    }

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
    internal string ErrorOf(string reason)
    {
        // The application's conventions may have given the column another type.
        var size = context.Set<Row>(Name).EntityType.GetProperty(Error).GetRelationalTypeMapping().Size;
        return string.Concat(
            reason
                .Take(size is > 0 and < ErrorLengthMax ? size.Value : ErrorLengthMax)
                .Select(static c => char.IsControl(c) || char.IsSurrogate(c) ? ' ' : c)
        );
    }

    private static IQueryable<Row> InOrder(IQueryable<Row> rows) =>
        rows.OrderBy(static row => Property<long>(row, Hold)).ThenBy(static row => Property<long>(row, Sequence));

    /// <summary>
    /// Updates rows, or deletes them if there is no assignment. The ids identify the rows, because a restored database
    /// reuses sequence numbers. Those use the index.
    /// </summary>
    private Task ChangeAsync(
        IReadOnlyCollection<OutboxRecord> records,
        Func<TableSql, string>? assignment,
        CancellationToken ct
    ) =>
        new TableSql(context, Name).ChangeAsync(
            records,
            assignment,
            static (sql, chunk) =>
                $"{sql.In(Sequence, chunk.Select(static each => each.Sequence))} AND {sql.In(Id, chunk.Select(static each => each.Id))}",
            ct
        );

    private IQueryable<Row> RowsOf(List<OutboxRecord> records)
    {
        var (numbers, ids) = (
            records.ConvertAll(static each => each.Sequence),
            records.ConvertAll(static each => each.Id)
        );
        return Rows.Where(row =>
            numbers.Contains(Property<long>(row, Sequence)) && ids.Contains(Property<Guid>(row, Id))
        );
    }

    private async Task<List<OutboxRecord>> ReadAsync(IQueryable<Row> rows, long bytesMax, CancellationToken ct)
    {
        var all = await ReadCommittedAsync(Select(InOrder(rows).Take(RecordsMax), InlineBytesMax), ct)
            .ConfigureAwait(false);
        RecordIds.RestoreOrder(all);

        // The page may end within a statement's rows.
        if (all.Count == RecordsMax && context.IsSqlServer())
            all = all[..^RowsPerMergeMax];
        var bytes = 0L;
        var batch = all.TakeWhile((each, index) => (bytes += each.Size) <= bytesMax || index == 0).ToList();
        if (batch.FindAll(static each => each.Size > InlineBytesMax) is not [_, ..] large)
            return batch;
        var whole = await Select(RowsOf(large), int.MaxValue)
            .ToDictionaryAsync(static each => each.Sequence, ct)
            .ConfigureAwait(false);

        // A missing row was published or deleted since, or a read replica lacks it. No later row may overtake it.
        return
        [
            .. from each in batch.TakeWhile(each => each.Size <= InlineBytesMax || whole.ContainsKey(each.Sequence))
            select whole.GetValueOrDefault(each.Sequence, each),
        ];
    }

    /// <summary>A pooled connection to MySQL or SQL Server may still have the level read uncommitted.</summary>
    private async Task<List<OutboxRecord>> ReadCommittedAsync(IQueryable<OutboxRecord> query, CancellationToken ct)
    {
        if (!context.IsMySql() && !context.IsSqlServer())
            return await query.ToListAsync(ct).ConfigureAwait(false);
        var usual = context.IsMySql() ? IsolationLevel.RepeatableRead : IsolationLevel.ReadCommitted;
        var transaction = await context.Database.BeginTransactionAsync(usual, ct).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
            return await query.ToListAsync(ct).ConfigureAwait(false);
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
            IsAnyKeyHeld = all.Max(static other => (long?)Property<long>(other, Hold)) > 0,
        });
    }
}

using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using static Microsoft.EntityFrameworkCore.EF;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>The marks of handled records (ADR 0045). The column names and the ids are a stored format.</summary>
internal sealed class InboxTable(DbContext context)
{
    internal const string Name = "RaftLogInbox";

    private const string Id = "Id";
    private const string HandledAtMs = "HandledAtMs";
    private const int RowsPerDeletion = 10_000;

    private IQueryable<Row> Rows => context.Set<Row>(Name).IgnoreQueryFilters();

    internal static void Define(EntityTypeBuilder<Row> table)
    {
        table.IndexerProperty<Guid>(Id).ValueGeneratedNever();
        table.IndexerProperty<long>(HandledAtMs);
        table.HasKey(Id);
        table.HasIndex(HandledAtMs);
    }

    /// <summary>
    /// Identifies a record for a group: by its outbox id, or else by its position and timestamp. The content counts
    /// too, because offsets are reused, and applications copy headers to other records.
    /// </summary>
    internal static Guid IdOf(string group, in ConsumedRecord<byte[], byte[]> record)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var origin = record.Headers.GetText(OutboxOptions.IdHeader)
            ?? FormattableString.Invariant(
                $"{record.Partition}@{record.Offset}@{record.Timestamp.ToUnixTimeMilliseconds()}"
            );
        hash.AppendData(
            Encoding.UTF8.GetBytes(
                FormattableString.Invariant(
                    $"{record.Topic}\0{group}\0{origin}\0{record.Key?.Length}\0{record.Value?.Length}\0"
                )
            )
        );
        hash.AppendData(record.Key ?? []);
        hash.AppendData(record.Value ?? []);
        return new Guid(hash.GetHashAndReset().AsSpan(0, 16), bigEndian: true);
    }

    /// <summary>Returns those of the ids that have a mark.</summary>
    internal Task<HashSet<Guid>> FindAsync(List<Guid> ids, CancellationToken ct) =>
        Rows.Select(static row => Property<Guid>(row, Id)).Where(id => ids.Contains(id)).ToHashSetAsync(ct);

    /// <summary>
    /// Inserts marks. A concurrent transaction with the same mark waits, and fails if this one commits.
    /// </summary>
    internal Task InsertAsync(List<Guid> ids, long nowMs, CancellationToken ct) =>
        DirectInsert.RunAsync(context, Name, ids.Select(id => new Row { [Id] = id, [HandledAtMs] = nowMs }), ct);

    /// <summary>Deletes old marks, in statements that are short enough for a command's timeout.</summary>
    internal async Task DeleteAsync(long beforeMs, CancellationToken ct)
    {
        var oldest = Rows.Where(row => Property<long>(row, HandledAtMs) < beforeMs)
            .OrderBy(static row => Property<long>(row, HandledAtMs))
            .Take(RowsPerDeletion);
        while (await oldest.ExecuteDeleteAsync(ct).ConfigureAwait(false) == RowsPerDeletion) { }
    }
}

using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using RaftLog.Client.Hosting;
using RaftLog.Client.Hosting.Handlers;
using static Microsoft.EntityFrameworkCore.EF;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>The marks of handled records (ADR 0045). The column names and the ids are a stored format.</summary>
internal sealed class InboxTable(DbContext context)
{
    internal const string Name = "RaftLogInbox";

    private const string Id = "Id";
    private const string HandledAtMs = "HandledAtMs";

    /// <summary>
    /// The position and timestamp of a redriven record's original, as <c>raftlog queue redrive</c> writes it.
    /// </summary>
    private const string OriginHeader = "raftlog-origin";

    /// <summary>The headers of a share group's dead letter (KIP-1191).</summary>
    private const string QueueTopicHeader = "__dlq.errors.topic",
        QueueOffsetHeader = "__dlq.errors.offset",
        QueueGroupHeader = "__dlq.errors.group";

    private const int ExpiredPerQuery = 2000;
    private const int UpdatesPerCommand = 500;

    /// <summary>A progress row stores its offset above this time, which no release's cleanup reaches.</summary>
    private const long ProgressBase = 1L << 62;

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
    /// too, because offsets are reused, and applications copy headers to other records. A dead letter also has its
    /// failure, because all letters of a record have that record's id.
    /// </summary>
    internal static Guid IdOf(string group, in ConsumedRecord<byte[], byte[]> record) =>
        IdOf(group, record, FailuresOf(group, record));

    /// <summary>Returns the id that earlier releases have stored for a dead letter; null for other records.</summary>
    internal static Guid? EarlierIdOf(string group, in ConsumedRecord<byte[], byte[]> record) =>
        FailuresOf(group, record).Length == 0 ? null : IdOf(group, record, failures: "");

    /// <summary>Identifies the row with a group's progress in a partition.</summary>
    internal static Guid IdOf(string group, ProgressKey key)
    {
        var (cluster, partition) = key;
        var name = FormattableString.Invariant(
            $"progress\0{cluster}\0{partition.Topic}\0{group}\0{partition.Partition}"
        );
        return new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16), bigEndian: true);
    }

    /// <summary>
    /// Inserts marks. A concurrent transaction with the same mark waits, and fails if this one commits.
    /// </summary>
    internal Task InsertAsync(List<Guid> ids, long nowMs, CancellationToken ct) =>
        new TableSql(context, Name).InsertAsync(ids.ConvertAll(id => new Row { [Id] = id, [HandledAtMs] = nowMs }), ct);

    /// <summary>Gives marks other ids. The transaction keeps its locks on the old ids.</summary>
    internal async Task ChangeIdsAsync(List<Guid> ids, List<Guid> newIds, CancellationToken ct)
    {
        // A statement for several rows could scan the table, and wait for the marks of other attempts.
        foreach (var chunk in ids.Zip(newIds).Chunk(UpdatesPerCommand))
        {
            var sql = new TableSql(context, Name);
            var updates = chunk.Select(each =>
                $"UPDATE {sql.Table} SET {sql.Column(Id)} = {sql.Parameter(Id, each.Second)} WHERE {sql.Column(Id)} = {sql.Parameter(Id, each.First)}"
            );
            await sql.ExecuteAsync(string.Join("; ", updates), ct).ConfigureAwait(false);
        }
    }

    /// <summary>Returns those of the rows that exist, with the offset if it is a progress row.</summary>
    internal Task<Dictionary<Guid, long>> ReadAsync(List<Guid> ids, CancellationToken ct) =>
        Rows.Where(row => ids.Contains(Property<Guid>(row, Id)))
            .Select(static row => KeyValuePair.Create(Property<Guid>(row, Id), Property<long>(row, HandledAtMs)))
            .ToDictionaryAsync(static row => row.Key, static row => row.Value - ProgressBase, ct);

    internal Task WriteProgressAsync(Guid id, long offset, bool exists, CancellationToken ct) =>
        exists
            ? Rows.Where(row => Property<Guid>(row, Id) == id)
                .ExecuteUpdateAsync(
                    set => set.SetProperty(static row => Property<long>(row, HandledAtMs), ProgressBase + offset),
                    ct
                )
            : InsertAsync([id], ProgressBase + offset, ct);

    /// <summary>
    /// Deletes old marks by their ids. The deletion of a range could wait for a running handler's mark, and block the
    /// other handlers meanwhile.
    /// </summary>
    internal async Task DeleteAsync(long beforeMs, CancellationToken ct)
    {
        var expired = Rows.Where(row => Property<long>(row, HandledAtMs) < beforeMs)
            .OrderBy(static row => Property<long>(row, HandledAtMs))
            .Select(static row => Property<Guid>(row, Id))
            .Take(ExpiredPerQuery);
        List<Guid> ids;
        do
        {
            ids = await expired.ToListAsync(ct).ConfigureAwait(false);
            await new TableSql(context, Name)
                .ChangeAsync(
                    ids,
                    assignment: null,
                    (sql, chunk) =>
                        $"{sql.In(Id, chunk)} AND {sql.Column(HandledAtMs)} < {sql.Parameter(HandledAtMs, beforeMs)}",
                    ct
                )
                .ConfigureAwait(false);
        } while (ids.Count == ExpiredPerQuery);
    }

    private static Guid IdOf(string group, in ConsumedRecord<byte[], byte[]> record, string failures)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var origin = record.Headers.GetText(OutboxOptions.IdHeader)
            ?? record.Headers.GetText(OriginHeader)
            ?? FormattableString.Invariant(
                $"{record.Partition}@{record.Offset}@{record.Timestamp.ToUnixTimeMilliseconds()}"
            );
        hash.AppendData(
            Encoding.UTF8.GetBytes(
                FormattableString.Invariant(
                    $"{record.Topic}\0{group}\0{origin}{failures}\0{record.Key?.Length}\0{record.Value?.Length}\0"
                )
            )
        );
        hash.AppendData(record.Key ?? []);
        hash.AppendData(record.Value ?? []);
        return new Guid(hash.GetHashAndReset().AsSpan(0, 16), bigEndian: true);
    }

    /// <summary>
    /// Names the groups that have given a record up, each with the offset that it had there. A record from the group's
    /// own retry topic has its original's topic again, and is no dead letter.
    /// </summary>
    private static string FailuresOf(string group, in ConsumedRecord<byte[], byte[]> record)
    {
        var (failures, topic, offset) = ("", "", "");
        foreach (var (name, value) in record.Headers)
        {
            if (name is DeadLetterHeaders.Topic or QueueTopicHeader)
                topic = TextOf(value);
            else if (name is DeadLetterHeaders.Offset or QueueOffsetHeader)
                offset = TextOf(value);
            else if (
                name is DeadLetterHeaders.Group or QueueGroupHeader
                && (TextOf(value), topic) != (group, record.Topic)
            )
                failures += $" {TextOf(value)}@{offset}";
        }

        return failures;

        static string TextOf(byte[]? value) => Encoding.UTF8.GetString(value ?? []);
    }
}

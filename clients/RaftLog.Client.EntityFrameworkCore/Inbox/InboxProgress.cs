using RaftLog.Client.Hosting.Handlers;
using RaftLog.Primitives;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>
/// Stores a group member's offsets beside its marks (ADR 0045). Invariant: a database that has an offset also has the
/// marks below it. A failover loses the latest transactions, so it suffices to check the latest marks. Thread-safe.
/// </summary>
internal sealed class InboxProgress(Database database, string group, InboxOptions options, TimeProvider time)
    : IProgressStore
{
    private readonly Lock _gate = new();

    /// <summary>The marks that no later transaction has seen, with their timestamps.</summary>
    private readonly Dictionary<Guid, long> _latest = [];

    /// <summary>The offsets of the last write.</summary>
    private volatile Dictionary<Guid, long> _stored = [];

    /// <summary>The rows of the last write.</summary>
    private volatile Dictionary<TopicPartition, Guid> _rows = [];

    public Action? OnLoss { get; set; }

    public async Task<Dictionary<ProgressKey, long>> ReadAsync(
        IEnumerable<ProgressKey> partitions,
        CancellationToken ct
    )
    {
        var names = partitions.ToDictionary(each => InboxTable.IdOf(group, each));
        var rows = await database
            .UseAsync(db => new InboxTable(db).ReadAsync([.. names.Keys], ct))
            .ConfigureAwait(false);
        return rows.ToDictionary(row => names[row.Key], static row => row.Value);
    }

    public Task<bool> TryWriteAsync(Dictionary<ProgressKey, long> offsets, CancellationToken ct) =>
        database.UseAsync(async db =>
        {
            var wanted = offsets.ToDictionary(each => InboxTable.IdOf(group, each.Key), static each => each.Value);
            var isIdle = wanted.All(each => _stored.GetValueOrDefault(each.Key, -1) == each.Value);
            if (
                isIdle
                && await ReadUnlessLostAsync(new(db), wanted, ct).ConfigureAwait(false) is { } rows
                && rows.Count == wanted.Count
            )
                return true;

            // The transaction keeps a failover from coming between the check and the write.
            var transaction = await db.Database.BeginTransactionAsync(ct).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                var table = new InboxTable(db);
                if (await ReadUnlessLostAsync(table, wanted, ct).ConfigureAwait(false) is not { } stored)
                    return false;
                foreach (var (id, offset) in wanted.Where(each => stored.GetValueOrDefault(each.Key, -1) != each.Value))
                    await table.WriteProgressAsync(id, offset, stored.ContainsKey(id), ct).ConfigureAwait(false);
                await transaction.CommitAsync(ct).ConfigureAwait(false);
            }

            _rows = offsets.Keys.ToDictionary(static key => key.Partition, key => InboxTable.IdOf(group, key));
            _stored = wanted;
            return true;
        });

    public void Reset()
    {
        lock (_gate)
        {
            _latest.Clear();
            _stored = [];
        }
    }

    /// <summary>Returns the rows that an attempt must look up in its transaction. Call before that begins.</summary>
    internal Expectation Expect(IEnumerable<TopicPartition> partitions)
    {
        var (stored, rows) = (_stored, _rows);
        var ids = partitions.Select(rows.GetValueOrDefault).Concat(stored.Keys.Take(1)).Where(stored.ContainsKey);
        return new(ids.Distinct().ToDictionary(static id => id, id => stored[id]), ListLatest());
    }

    /// <summary>
    /// Returns false if the attempt's database lacks the progress, as a tenant's does, or one that a test has emptied.
    /// </summary>
    /// <exception cref="InvalidOperationException">The database has lost marks.</exception>
    internal bool Check(Expectation expected, Dictionary<Guid, long> found)
    {
        if (!expected.Offsets.Keys.Any(found.ContainsKey))
            return false;
        if (
            expected.Marks.TrueForAll(found.ContainsKey)
            && expected.Offsets.All(each => found.GetValueOrDefault(each.Key, -1) >= each.Value)
        )
            return true;
        OnLoss?.Invoke();
        throw new InvalidOperationException("The database has lost transactions, so the handler must go back.");
    }

    /// <summary>Notes the commit of a transaction that has passed <see cref="Check"/>.</summary>
    internal void Committed(Expectation expected, Guid mark)
    {
        lock (_gate)
        {
            expected.Marks.ForEach(each => _latest.Remove(each));
            _latest[mark] = time.GetTimestamp();
        }
    }

    /// <summary>Omits the marks that the cleanup may have deleted.</summary>
    private List<Guid> ListLatest()
    {
        lock (_gate)
            return
            [
                .. _latest
                    .Where(each => time.GetElapsedTime(each.Value) < options.Retention / 2)
                    .Select(static each => each.Key),
            ];
    }

    /// <summary>Returns the stored offsets; null if the database has lost a write of this member.</summary>
    private async Task<Dictionary<Guid, long>?> ReadUnlessLostAsync(
        InboxTable table,
        Dictionary<Guid, long> wanted,
        CancellationToken ct
    )
    {
        var marks = ListLatest();
        var rows = await table.ReadAsync([.. wanted.Keys, .. marks], ct).ConfigureAwait(false);
        return
            marks.TrueForAll(rows.ContainsKey)
            && _stored.All(each => !wanted.ContainsKey(each.Key) || rows.GetValueOrDefault(each.Key, -1) >= each.Value)
            ? rows.Where(each => wanted.ContainsKey(each.Key)).ToDictionary()
            : null;
    }

    /// <param name="Offsets">Stored offsets by row, which also stand for the marks of earlier owners.</param>
    /// <param name="Marks">The latest marks.</param>
    internal sealed record Expectation(Dictionary<Guid, long> Offsets, List<Guid> Marks);
}

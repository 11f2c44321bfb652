using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The insertion or deletion of an entity, or the update of one of its properties.</summary>
internal readonly record struct Write(IEntityType Type, EntityState State, IPropertyBase? Property = null)
{
    /// <summary>Returns the writes of the next save.</summary>
    internal static List<Write> ListPending(DbContext context) => [.. context.Changes().SelectMany(Of)];

    private static IEnumerable<Write> Of(EntityEntry entry) =>
        entry.State != EntityState.Modified
            ? [new(entry.Metadata, entry.State)]
            : from member in entry.Members
            where member is not NavigationEntry && member.IsModified
            select new Write(entry.Metadata, entry.State, member.Metadata);
}

/// <summary>The writes and the first record that one transaction has saved.</summary>
/// <param name="transaction">The id of an explicit transaction, or an ambient one's information.</param>
internal sealed class TransactionWork(object transaction)
{
    private readonly StrategyAttempt _attempt = StrategyAttempt.Current;
    private readonly Dictionary<Write, int> _writes = [];

    /// <summary>The writes up to the end of the first record's save.</summary>
    private Dictionary<Write, int>? _earlyWrites;

    internal object Transaction => transaction;

    internal bool HasEntities => _writes.Count > 0;

    internal PendingRecord? FirstRecord { get; private set; }

    /// <summary>The tracker's generation after the last save, and one of its entities if it had any.</summary>
    internal (object Generation, object? Entity) Tracked { get; set; }

    internal void Add(List<Write> writes, List<PendingRecord> records)
    {
        writes.ForEach(write => _writes[write] = _writes.GetValueOrDefault(write) + 1);
        if (FirstRecord is null && records is [var record, ..])
            (FirstRecord, _earlyWrites) = (record, new(_writes));
    }

    /// <summary>True if this transaction does again what an earlier one has failed to commit.</summary>
    internal bool Repeats(TransactionWork earlier)
    {
        var isRetry = _attempt.IsRetryOf(earlier._attempt);
        if (earlier.FirstRecord is not { } undone)
            return isRetry;

        // A repeated record may have a new time or id.
        var likeness = isRetry ? Likeness.Topic : Likeness.Content;
        return FirstRecord is { } record
            && undone.Loss is RecordLoss.Dropped or RecordLoss.Discarded
            && OutboxTable.Describe(record.Row, likeness) == OutboxTable.Describe(undone.Row, likeness);
    }

    /// <summary>Returns a write of an earlier transaction that this one lacks, or null.</summary>
    /// <param name="earlier">The transaction that this one repeats.</param>
    /// <param name="isComplete">False if the writes that followed the first record may still come.</param>
    internal Write? FindOmitted(TransactionWork earlier, bool isComplete) =>
        (isComplete ? earlier._writes : earlier._earlyWrites ?? earlier._writes)
            .Where(each => _writes.GetValueOrDefault(each.Key) < each.Value)
            .Select(static each => (Write?)each.Key)
            .FirstOrDefault();
}

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Checks a save against the earlier saves of its entities (ADR 0045). Invariant: work whose records were lost is
/// repeated with both its entities and those records, in whichever context.
/// </summary>
/// <param name="context">The context that is saving.</param>
/// <param name="session">Identifies this use of the context.</param>
/// <param name="present">The records that commit with this save, or that its transaction has already.</param>
internal sealed class RepeatCheck(DbContext context, object session, IEnumerable<PendingRecord> present)
{
    /// <summary>The records for whose lack the save was rejected.</summary>
    internal List<PendingRecord> Missing { get; } = [];

    private RecordCounts Present => field ??= new(present);

    /// <summary>Settles the lost records that were added again.</summary>
    /// <exception cref="InvalidOperationException">The save repeats only a part of an earlier one.</exception>
    internal void Run()
    {
        if (!HasLostRecords())
            return;
        var earlier = (
            from entry in context.ChangeTracker.Entries()
            from save in EntityHistory.Of(entry.Entity)
            where save.HasLostRecords(session)
            select (Entry: entry, Save: save)
        ).ToList();
        foreach (
            var (entry, save) in earlier
                .Where(each => each.Save.IsStale(each.Entry, session))
                .DistinctBy(static each => each.Save)
        )
            RejectRepeatedRecord(save, entry.Entity);
        earlier.RemoveAll(static each => each.Entry.State == EntityState.Unchanged);
        var replaced = earlier
            .GroupBy(
                static each => each.Save,
                each => (each.Entry.Entity, Repeat: each.Save.Compare(each.Entry, session))
            )
            .SelectMany(save => FindReplaced(save.Key, save.MaxBy(static each => each.Repeat)))
            .ToList();
        replaced.ForEach(static each => each.Settle());
        earlier.ForEach(static each => EntityHistory.Remove(each.Entry.Entity, each.Save));
    }

    /// <summary>Spares the usual save another detection of changes.</summary>
    private bool HasLostRecords()
    {
        var tracker = context.ChangeTracker;
        (var detects, tracker.AutoDetectChangesEnabled) = (tracker.AutoDetectChangesEnabled, false);
        try
        {
            var saves = tracker.Entries().SelectMany(static entry => EntityHistory.Of(entry.Entity)).Distinct();
            return saves.Any(each => each.HasLostRecords(session));
        }
        finally
        {
            tracker.AutoDetectChangesEnabled = detects;
        }
    }

    private void RejectRepeatedRecord(ChangeSet save, object entity)
    {
        if (
            save.Records.FirstOrDefault(each =>
                each is { Loss: RecordLoss.Dropped, IsSettled: false } && Present.Of(each, isExact: true) > 0
            ) is
            { } record
        )
            throw new InvalidOperationException(
                $"A record for topic {OutboxTable.TopicOf(record.Row)} is repeated without the update of a {entity.GetType().Name}, which was rolled back, and which the context regards as saved. Call ChangeTracker.Clear() before you repeat the work."
            );
    }

    /// <summary>Returns the lost records that the repeat needs and has.</summary>
    private List<PendingRecord> FindReplaced(ChangeSet save, (object Entity, Repeat Repeat) evidence)
    {
        var needed = save.Records.Where(each => each.IsLostIn(session) && each.IsNeededBy(evidence.Repeat)).ToList();
        var wanted = new RecordCounts(save.Records.Where(static each => !each.IsSettled));

        // A record that the work adds again may have a new time or id.
        Missing.AddRange(
            from record in needed
            let isExact = record.IsEvent && record.Session == session
            where wanted.Of(record, isExact) > Present.Of(record, isExact)
            select record
        );
        return Missing is [var first, ..]
            ? throw new InvalidOperationException(
                $"A {evidence.Entity.GetType().Name} would be saved without a record for topic {OutboxTable.TopicOf(first.Row)}, which an earlier save of it had, and which was dropped or rolled back. Call ChangeTracker.Clear(), and repeat all the work with new entities. If it needs no such record, reload it first."
            )
            : needed;
    }

    /// <summary>Counts the records that have a record's topic, or also its key and value.</summary>
    private sealed class RecordCounts(IEnumerable<PendingRecord> records)
    {
        private readonly ILookup<string, Row> _byTopic = records
            .Select(static each => each.Row)
            .ToLookup(OutboxTable.TopicOf);

        private ILookup<string, Row> ByContent =>
            field ??= _byTopic.SelectMany(static each => each).ToLookup(OutboxTable.ContentOf);

        internal int Of(PendingRecord record, bool isExact) =>
            (
                isExact ? ByContent[OutboxTable.ContentOf(record.Row)] : _byTopic[OutboxTable.TopicOf(record.Row)]
            ).Count();
    }
}

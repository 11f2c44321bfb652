using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Checks a save against the earlier saves of its entities (ADR 0045). Invariant: work whose records were lost is
/// repeated only with those records, in whichever context.
/// </summary>
/// <param name="context">The context that is saving.</param>
/// <param name="present">The records that commit with this save, or that its transaction has already.</param>
internal sealed class RepeatCheck(DbContext context, IEnumerable<PendingRecord> present)
{
    /// <summary>The records for whose lack the save was rejected.</summary>
    internal List<PendingRecord> Missing { get; } = [];

    /// <summary>True if the save changes an entity whose earlier save has lost its records.</summary>
    internal bool IsRepeat { get; private set; }

    private RecordCounts Present => field ??= new(present);

    /// <summary>Settles the lost records that were added again.</summary>
    /// <exception cref="InvalidOperationException">The save repeats an entity without its records.</exception>
    internal void Run()
    {
        var lost = context
            .TrackedEntities()
            .SelectMany(static each => EntityHistory.Of(each))
            .Distinct()
            .Where(save => save.HasLostRecords(context))
            .ToHashSet();

        // This spares the usual save another detection of changes.
        if (lost.Count == 0)
            return;
        var earlier = (
            from entry in context.ChangeTracker.Entries()
            where entry.State != EntityState.Unchanged
            from save in EntityHistory.Of(entry.Entity)
            where lost.Contains(save)
            select (Entry: entry, Save: save)
        ).ToList();
        IsRepeat = earlier.Count > 0;
        var replaced = earlier
            .GroupBy(static each => each.Save, static each => each.Entry)
            .SelectMany(save => FindReplaced(save.Key, [.. save]))
            .ToList();
        replaced.ForEach(static each => each.Settle());
        earlier.ForEach(static each => EntityHistory.Remove(each.Entry.Entity, each.Save));
    }

    /// <summary>Returns the lost records that the repeat needs and has.</summary>
    private List<PendingRecord> FindReplaced(ChangeSet save, List<EntityEntry> shared)
    {
        var (entity, repeat) = save.Compare(shared, context);

        // An event's handler may have added an entity with an event of its own, which a retry does not raise again.
        if (
            repeat == Repeat.None
            && save.HasLeftIncidentalIn(context)
            && save.Records.Any(each => Present.Of(each, Likeness.Key) > 0)
        )
            repeat = Repeat.Owned;
        var needed = save.Records.Where(each => each.IsLostIn(context.ContextId) && each.IsNeededBy(repeat)).ToList();

        // To discard records is a decision, unless a retry loop then adds only some of them again.
        if (!needed.Exists(each => Present.Of(each, Likeness.Topic) > 0))
            needed.RemoveAll(static each => each is { Loss: RecordLoss.Discarded, IsEvent: false });
        var wanted = new RecordCounts(save.Records.Where(static each => !each.IsSettled));
        var replaced = needed.FindAll(each => wanted.Of(each, LikenessOf(each)) <= Present.Of(each, LikenessOf(each)));

        // Nothing shows which records belong to a part of the entities, as when a batch is split.
        var isPart = shared.Count < save.EntityCount;
        var hasSome = isPart && needed.Exists(each => Present.Of(each, Likeness.Key) > 0);
        Missing.AddRange(
            needed
                .Except(replaced)
                .Where(each => !isPart || LikenessOf(each) == Likeness.Content || (each.IsEvent && !hasSome))
        );
        return Missing is [var first, ..]
            ? throw new InvalidOperationException(
                $"A {entity.GetType().Name} would be saved without a record for topic {OutboxTable.TopicOf(first.Row)}, which an earlier save of it had, and which was dropped or rolled back. Call ChangeTracker.Clear(), and repeat all the work with new entities. If it needs no such record, load a new instance."
            )
            : replaced;

        // A record that the work adds again may have a new time or id. So may the event of a reloaded owner.
        Likeness LikenessOf(PendingRecord record) =>
            !record.IsEvent ? Likeness.Topic
            : repeat == Repeat.Owned ? Likeness.Key
            : record.IsCollected ? Likeness.Content
            : record.ContextId == context.ContextId && (record.PrecedesTransaction || record.PrecedesSavepoint)
                ? Likeness.Content
            : Likeness.Key;
    }

    /// <summary>Counts the records that are like a record.</summary>
    private sealed class RecordCounts(IEnumerable<PendingRecord> records)
    {
        private readonly Dictionary<Likeness, Dictionary<string, int>> _counts = [];

        internal int Of(PendingRecord record, Likeness likeness)
        {
            if (!_counts.TryGetValue(likeness, out var counts))
                _counts[likeness] = counts = records
                    .CountBy(each => OutboxTable.Describe(each.Row, likeness))
                    .ToDictionary();
            return counts.GetValueOrDefault(OutboxTable.Describe(record.Row, likeness));
        }
    }
}

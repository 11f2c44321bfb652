using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>Reads a change tracker, and keeps the application's entities apart from the outbox's rows.</summary>
internal static class Tracking
{
    /// <summary>Detects and lists the application's changes.</summary>
    internal static IEnumerable<EntityEntry> Changes(this DbContext context) =>
        context
            .ChangeTracker.Entries()
            .Where(static each => each.State != EntityState.Unchanged && each.Metadata.Name != OutboxTable.Name)
            .DistinctBy(static each => each.Entity, ReferenceEqualityComparer.Instance); // owners may share an instance

    /// <summary>Lists the application's entities, without detecting changes.</summary>
    internal static IEnumerable<object> TrackedEntities(this DbContext context)
    {
        using var pause = new DetectionPause(context.ChangeTracker);
        return context
            .ChangeTracker.Entries()
            .Where(static each => each.Metadata.Name != OutboxTable.Name)
            .Select(static each => each.Entity);
    }

    /// <summary>Returns the entry of an outbox row. Change detection would compare the row's bytes.</summary>
    internal static EntityEntry<Row> EntryOf(this DbContext context, Row row)
    {
        using var pause = new DetectionPause(context.ChangeTracker);
        return context.Set<Row>(OutboxTable.Name).Entry(row);
    }

    private readonly struct DetectionPause : IDisposable
    {
        private readonly ChangeTracker _tracker;
        private readonly bool _wasEnabled;

        internal DetectionPause(ChangeTracker tracker) =>
            (_tracker, _wasEnabled, tracker.AutoDetectChangesEnabled) = (
                tracker,
                tracker.AutoDetectChangesEnabled,
                false
            );

        public void Dispose() => _tracker.AutoDetectChangesEnabled = _wasEnabled;
    }
}

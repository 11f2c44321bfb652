using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>Reads a change tracker, without the outbox's rows.</summary>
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
        var tracker = context.ChangeTracker;
        (var detects, tracker.AutoDetectChangesEnabled) = (tracker.AutoDetectChangesEnabled, false);
        var entries = tracker.Entries();
        tracker.AutoDetectChangesEnabled = detects;
        return entries.Where(static each => each.Metadata.Name != OutboxTable.Name).Select(static each => each.Entity);
    }
}

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>Reads a change tracker cheaply.</summary>
internal static class Tracking
{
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

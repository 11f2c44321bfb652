using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The application's unsaved changes at one moment, and those that it has withdrawn since. Values are compared only
/// after a concurrency conflict, because auditing code stamps new ones in each save.
/// </summary>
internal sealed class ChangeSet(DbContext context)
{
    private readonly Dictionary<object, EntityState> _states = StatesOf(context);
    private readonly HashSet<object> _withdrawn = new(ReferenceEqualityComparer.Instance);
    private List<(EntityEntry Entry, PropertyValues Values)> _conflicts = [];

    /// <summary>A reloaded entity that is modified again has its old state, but another change.</summary>
    internal void OnStateChanged(EntityStateChangedEventArgs change)
    {
        if (
            change is
            {
                OldState: EntityState.Added or EntityState.Modified,
                NewState: EntityState.Unchanged or EntityState.Detached,
            }
        )
            _withdrawn.Add(change.Entry.Entity);
    }

    internal void OnConflict(IEnumerable<EntityEntry> entries) =>
        _conflicts = [.. entries.Select(static entry => (entry, entry.CurrentValues.Clone()))];

    /// <summary>Returns an entity whose change the next save may not store; null if there is none.</summary>
    internal object? FindWithdrawn() =>
        Find(isPending: false)
        ?? _conflicts.Find(static each => Differ(each.Values, each.Entry.CurrentValues)).Entry?.Entity;

    /// <summary>Returns an entity whose change the next save may store; null if there is none.</summary>
    internal object? FindPending() => Find(isPending: true);

    /// <summary>True if another entity has changed since.</summary>
    internal bool HasGrown() => !StatesOf(context).Keys.All(_states.ContainsKey);

    private static Dictionary<object, EntityState> StatesOf(DbContext context) =>
        context
            .ChangeTracker.Entries()
            .Where(static each => each.State != EntityState.Unchanged && each.Metadata.Name != OutboxTable.Name)
            .ToDictionary(static each => each.Entity, static each => each.State, ReferenceEqualityComparer.Instance);

    private static bool Differ(PropertyValues before, PropertyValues after) =>
        before.Properties.Any(property =>
            !property.IsConcurrencyToken && !property.GetValueComparer().Equals(before[property], after[property])
        );

    private object? Find(bool isPending)
    {
        var states = StatesOf(context);
        return _states.FirstOrDefault(each => IsPending(each.Key, each.Value) == isPending).Key;

        // An interceptor may have turned a deletion into an update.
        bool IsPending(object entity, EntityState before) =>
            !_withdrawn.Contains(entity)
            && states.GetValueOrDefault(entity) is var now
            && (now == before || (before, now) is (EntityState.Deleted, EntityState.Modified));
    }
}

using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The application's changes in one save, and what has become of them since.</summary>
/// <param name="context">The context.</param>
/// <param name="ignoresTimes">True if the context may stamp new times before a repeat is compared.</param>
internal sealed class ChangeSet(DbContext context, bool ignoresTimes)
{
    private readonly HashSet<object> _detached = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<object> _reloaded = new(ReferenceEqualityComparer.Instance);
    private Dictionary<object, EntityState> _states = StatesOf(context);
    private List<(EntityEntry Entry, List<(IProperty Property, object? Value)> Values)>? _failedValues;

    /// <summary>Includes the changes that the save's interceptors have made.</summary>
    internal void Refresh() => _states = StatesOf(context);

    /// <summary>Call after a failure, or before one that would go unreported.</summary>
    internal void CopyValues()
    {
        Refresh();
        _failedValues =
        [
            .. ChangesOf(context)
                .Where(static each => each.State != EntityState.Deleted)
                .Select(entry => (entry, ValuesOf(entry))),
        ];
    }

    /// <summary>A reloaded entity that is modified again has its old state, but another change.</summary>
    internal void OnWithdrawn(EntityEntry entry) =>
        (entry.State == EntityState.Detached ? _detached : _reloaded).Add(entry.Entity);

    /// <summary>Returns an entity that the next save would not store as this one; null for an exact repeat.</summary>
    internal object? FindDifference()
    {
        var states = StatesOf(context);
        var withdrawn = _states.FirstOrDefault(each => !IsSame(each.Key, each.Value)).Key;

        // Without copied values, this save may still be running, and its interceptors may add changes.
        return _failedValues is null
            ? withdrawn
            : withdrawn
                ?? states.Keys.FirstOrDefault(entity => !_states.ContainsKey(entity))
                ?? _failedValues.Find(each => Differ(each.Values, ValuesOf(each.Entry))).Entry?.Entity;

        // An interceptor may have turned a deletion into an update.
        bool IsSame(object entity, EntityState before) =>
            !_detached.Contains(entity)
            && !_reloaded.Contains(entity)
            && states.GetValueOrDefault(entity) is var now
            && (now == before || (before, now) is (EntityState.Deleted, EntityState.Modified));
    }

    /// <summary>Returns an entity of this save that is among the changed ones, and that was not reloaded.</summary>
    internal object? FindRepeated(Dictionary<object, EntityState> changed) =>
        _states.Keys.FirstOrDefault(entity => changed.ContainsKey(entity) && !_reloaded.Contains(entity));

    /// <summary>True if the context has stopped tracking all the entities that this save has stored.</summary>
    internal bool IsCleared() =>
        _states.Values.Any(static state => state != EntityState.Deleted)
        && !context.ChangeTracker.Entries().Any(each => _states.ContainsKey(each.Entity));

    private static IEnumerable<EntityEntry> ChangesOf(DbContext context) =>
        context
            .ChangeTracker.Entries()
            .Where(static each => each.State != EntityState.Unchanged && each.Metadata.Name != OutboxTable.Name);

    internal static Dictionary<object, EntityState> StatesOf(DbContext context) =>
        ChangesOf(context)
            .DistinctBy(static each => each.Entity, ReferenceEqualityComparer.Instance) // owners may share an instance
            .ToDictionary(static each => each.Entity, static each => each.State, ReferenceEqualityComparer.Instance);

    private List<(IProperty Property, object? Value)> ValuesOf(EntityEntry entry) =>
        [
            .. from each in Flatten(entry.Properties, entry.ComplexProperties, entry.ComplexCollections)
            where !IsStamp(each.Metadata)
            select (each.Metadata, each.Metadata.GetValueComparer().Snapshot(each.CurrentValue)),
        ];

    private static IEnumerable<PropertyEntry> Flatten(
        IEnumerable<PropertyEntry> properties,
        IEnumerable<ComplexPropertyEntry> objects,
        IEnumerable<ComplexCollectionEntry> collections
    ) =>
        [
            .. properties,
            .. objects
                .Where(static each => each.CurrentValue is not null)
                .SelectMany(static each => Flatten(each.Properties, each.ComplexProperties, each.ComplexCollections)),
            .. collections
                .SelectMany(static list => list.CurrentValue?.Cast<object>().Select((_, i) => list[i]) ?? [])
                .SelectMany(static each => Flatten(each.Properties, each.ComplexProperties, each.ComplexCollections)),
        ];

    /// <summary>An override of <c>SaveChanges</c> sets new times and versions in every attempt.</summary>
    private bool IsStamp(IProperty property) =>
        (Nullable.GetUnderlyingType(property.ClrType) ?? property.ClrType) is var type
        && (
            (ignoresTimes && (type == typeof(DateTime) || type == typeof(DateTimeOffset)))
            || (
                property.IsConcurrencyToken && (type == typeof(Guid) || property.ValueGenerated != ValueGenerated.Never)
            )
            || (property.IsConcurrencyToken && property.Name.Contains("Version", StringComparison.OrdinalIgnoreCase))
        );

    private static bool Differ(
        List<(IProperty Property, object? Value)> before,
        List<(IProperty Property, object? Value)> after
    ) =>
        before.Count != after.Count
        || before
            .Zip(after)
            .Any(static each =>
                each.First.Property != each.Second.Property
                || !each.First.Property.GetValueComparer().Equals(each.First.Value, each.Second.Value)
            );
}

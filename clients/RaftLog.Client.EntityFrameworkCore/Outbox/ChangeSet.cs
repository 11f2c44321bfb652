using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Values = System.Collections.Generic.List<(
    Microsoft.EntityFrameworkCore.Metadata.IProperty Property,
    object? Value
)>;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The application's changes in one save with records, and what has become of them since.</summary>
/// <param name="context">The context.</param>
/// <param name="session">Identifies this use of the context.</param>
/// <param name="ignoresTimes">True if the context may stamp new times before a repeat is compared.</param>
internal sealed class ChangeSet(DbContext context, object session, bool ignoresTimes)
{
    private readonly HashSet<object> _detached = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<object> _reloaded = new(ReferenceEqualityComparer.Instance);
    private readonly ExecutionStrategy? _strategy = ExecutionStrategy.Current;
    private readonly Guid? _transaction = context.Database.CurrentTransaction?.TransactionId;
    private Dictionary<object, EntityState> _states = [];
    private Dictionary<object, (EntityEntry Entry, Values Values)>? _values;
    private bool _mayHaveFailed;
    private int _unsettled;

    /// <summary>Other threads may read the records through a shared entity.</summary>
    internal ConcurrentQueue<PendingRecord> Records { get; } = [];

    internal void Add(PendingRecord record)
    {
        Records.Enqueue(record);
        _unsettled++;
    }

    internal void OnSettled()
    {
        if (Interlocked.Decrement(ref _unsettled) > 0)
            return;
        foreach (var entity in _states.Keys)
            EntityHistory.Remove(entity, this);
    }

    internal bool HasLostRecords(object other) => Records.Any(each => each.IsLostIn(other));

    /// <summary>Reads the changes, including those that the save's interceptors have made.</summary>
    internal ChangeSet Refresh()
    {
        var states = StatesOf(context);
        foreach (var entity in states.Keys.Where(each => !_states.ContainsKey(each)))
            EntityHistory.Add(entity, this);
        foreach (var entity in _states.Keys.Where(each => !states.ContainsKey(each)))
            EntityHistory.Remove(entity, this);
        _states = states;
        return this;
    }

    /// <summary>Call after a failure, before one that would go unreported, and before a save that can roll back.</summary>
    internal void CopyValues(bool mayHaveFailed)
    {
        Refresh();
        _mayHaveFailed |= mayHaveFailed;
        _values = ChangesOf(context)
            .Where(static each => each.State != EntityState.Deleted)
            .ToDictionary(
                static each => each.Entity,
                entry => (entry, ValuesOf(entry)),
                ReferenceEqualityComparer.Instance
            );
    }

    /// <summary>A reloaded entity that is modified again has its old state, but another change.</summary>
    internal void OnWithdrawn(EntityEntry entry, object other)
    {
        if (other == session)
            (entry.State == EntityState.Detached ? _detached : _reloaded).Add(entry.Entity);
    }

    /// <summary>Returns an entity that the next save would not store as this one; null for an exact repeat.</summary>
    internal object? FindDifference()
    {
        var states = StatesOf(context);
        var withdrawn = _states.FirstOrDefault(each => !IsSame(each.Key, each.Value)).Key;

        // Without copied values, this save may still be running, and its interceptors may add changes.
        return _values is null
            ? withdrawn
            : withdrawn
                ?? states.Keys.FirstOrDefault(entity => !_states.ContainsKey(entity))
                ?? _values.FirstOrDefault(each => Differs(each.Value.Entry, each.Value.Values)).Key;

        // A successful save has generated values since they were copied.
        bool Differs(EntityEntry entry, Values values) =>
            _mayHaveFailed ? Differ(values, ValuesOf(entry)) : Differ(StableOf(values), StableOf(ValuesOf(entry)));

        // An interceptor may have turned a deletion into an update.
        bool IsSame(object entity, EntityState before) =>
            !_detached.Contains(entity)
            && !_reloaded.Contains(entity)
            && states.GetValueOrDefault(entity) is var now
            && (now == before || (before, now) is (EntityState.Deleted, EntityState.Modified));
    }

    /// <summary>Compares an entity of this save with its change in a later one.</summary>
    internal Repeat Compare(EntityEntry entry, object other)
    {
        // Unrelated entities may share an owned instance, such as a constant.
        if (other == session ? _reloaded.Contains(entry.Entity) : entry.Metadata.IsOwned())
            return Repeat.None;
        var (before, now) = (_states.GetValueOrDefault(entry.Entity), entry.State);

        // Update finds the key that the database has generated for a rolled-back insert.
        var isSame =
            (before == now || (before, now) is (EntityState.Added, EntityState.Modified))
            && (
                _values?.GetValueOrDefault(entry.Entity).Values is { } values
                    ? !Differ(StableOf(values), StableOf(ValuesOf(entry)))
                    : now != EntityState.Modified
            );
        return !isSame ? (other == session ? Repeat.Entity : Repeat.None)
            : now == EntityState.Added || IsRepeatedByStrategy(entry.Context) ? Repeat.Retry
            : Repeat.Values;
    }

    /// <summary>True if the entity still shows this save's update, which a rollback has undone in the database.</summary>
    internal bool IsStale(EntityEntry entry, object other) =>
        other == session
        && (_states.GetValueOrDefault(entry.Entity), entry.State) is (EntityState.Modified, EntityState.Unchanged)
        && !_reloaded.Contains(entry.Entity)
        && !_detached.Contains(entry.Entity);

    /// <summary>True if the context has stopped tracking all the entities that this save has stored.</summary>
    internal bool IsCleared() =>
        _states.Values.Any(static state => state != EntityState.Deleted)
        && !context.ChangeTracker.Entries().Any(each => _states.ContainsKey(each.Entity));

    private static IEnumerable<EntityEntry> ChangesOf(DbContext context) =>
        context
            .ChangeTracker.Entries()
            .Where(static each => each.State != EntityState.Unchanged && each.Metadata.Name != OutboxTable.Name)
            .DistinctBy(static each => each.Entity, ReferenceEqualityComparer.Instance); // owners may share an instance

    private static Dictionary<object, EntityState> StatesOf(DbContext context) =>
        ChangesOf(context)
            .ToDictionary(static each => each.Entity, static each => each.State, ReferenceEqualityComparer.Instance);

    private static bool IsTime(IProperty property) =>
        (Nullable.GetUnderlyingType(property.ClrType) ?? property.ClrType) is var type
        && (type == typeof(DateTime) || type == typeof(DateTimeOffset));

    /// <summary>Leaves out the values that a save sets. Of a time, only its presence counts.</summary>
    private static Values StableOf(Values values) =>
        values.FindAll(static each =>
            each.Property.ValueGenerated == ValueGenerated.Never
            && !each.Property.IsForeignKey()
            && !each.Property.IsShadowProperty()
            && !(IsTime(each.Property) && each.Value is not null)
        );

    private bool IsRepeatedByStrategy(DbContext other) =>
        _strategy is not null
        && _strategy == ExecutionStrategy.Current
        && other.Database.CurrentTransaction is { } transaction
        && transaction.TransactionId != _transaction;

    private Values ValuesOf(EntityEntry entry) =>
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
            (ignoresTimes && IsTime(property))
            || (
                property.IsConcurrencyToken && (type == typeof(Guid) || property.ValueGenerated != ValueGenerated.Never)
            )
            || (property.IsConcurrencyToken && property.Name.Contains("Version", StringComparison.OrdinalIgnoreCase))
        );

    private static bool Differ(Values before, Values after) =>
        before.Count != after.Count
        || before
            .Zip(after)
            .Any(static each =>
                each.First.Property != each.Second.Property
                || !each.First.Property.GetValueComparer().Equals(each.First.Value, each.Second.Value)
            );
}

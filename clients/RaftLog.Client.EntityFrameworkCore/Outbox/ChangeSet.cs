using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The application's changes in one save with records, and what has become of them since. A save that commits by itself
/// never reads them.
/// </summary>
/// <param name="context">The context.</param>
/// <param name="generation">The generation of its change tracker.</param>
/// <param name="overridesSave">True if the context may stamp times and add audit rows before a save is seen.</param>
internal sealed class ChangeSet(DbContext context, TrackerGeneration generation, bool overridesSave)
{
    internal static readonly ImmutableHashSet<object> NoEntities = ImmutableHashSet.Create<object>(
        ReferenceEqualityComparer.Instance
    );

    private readonly DbContextId _contextId = context.ContextId;
    private readonly object _generation = generation.Current;
    private readonly StrategyAttempt _attempt = StrategyAttempt.Current;
    private readonly DbTransaction? _shared = context.Database.CurrentTransaction?.GetDbTransaction();
    private readonly Guid? _transaction = context.Database.CurrentTransaction?.TransactionId;

    /// <summary>Any context that has one of the entities can add to these.</summary>
    private ImmutableHashSet<object> _detached = NoEntities;
    private ImmutableHashSet<object> _reloaded = NoEntities;
    private Dictionary<object, EntityState> _states = [];
    private Dictionary<object, EntityValues>? _values;
    private int _unsettled;

    /// <summary>Other threads may read the records through a shared entity.</summary>
    internal ConcurrentQueue<PendingRecord> Records { get; } = [];

    /// <summary>False after a failure that EF Core has not reported, as in its detection of changes.</summary>
    internal bool HasValues => _values is not null;

    internal bool HasFailed { get; set; }

    /// <summary>The entities that the save itself has changed, such as audit rows. They show no repeat.</summary>
    internal ImmutableHashSet<object> Incidental { get; set; } = NoEntities;

    internal int EntityCount => _states.Count - Incidental.Count(_states.ContainsKey);

    /// <summary>True if the save's work can only be statements, and no execution strategy is repeating them.</summary>
    internal bool IsBlindRepeat => HasValues && EntityCount == 0 && !StrategyAttempt.Current.IsRetryOf(_attempt);

    /// <summary>True if a context would insert an entity that this save's interceptors have added.</summary>
    internal bool HasLeftIncidentalIn(DbContext saving) =>
        saving.Changes().Any(each => each.State == EntityState.Added && Incidental.Contains(each.Entity));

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

    /// <summary>True if a record may not commit with another save, unless the two share their transaction.</summary>
    internal bool HasLostRecords(DbContext saving)
    {
        var isShared = _shared is not null && _shared == saving.Database.CurrentTransaction?.GetDbTransaction();
        return Records.Any(each =>
            each.IsLostIn(saving.ContextId) && !(isShared && each is { IsStored: true, Loss: null } && IsOpen())
        );

        // A provider may use the object of a transaction again.
        bool IsOpen()
        {
            try
            {
                return context.Database.CurrentTransaction?.TransactionId == _transaction;
            }
            catch (ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>Call after a save that can be repeated, and before one that can roll back.</summary>
    internal void CopyValues()
    {
        var changes = context.Changes().ToList();

        // A save marks an owned entity for its owner's token.
        Incidental = Incidental.Union(
            changes
                .Where(static each => each.Metadata.IsOwned() && HasOnlyNewTokens(each))
                .Select(static each => each.Entity)
        );
        SetStates(StatesOf(changes));
        _values = changes
            .Where(static each => each.State != EntityState.Deleted)
            .ToDictionary(
                static each => each.Entity,
                static entry => new EntityValues(entry),
                ReferenceEqualityComparer.Instance
            );
    }

    /// <summary>A reloaded entity that is modified again has its old state, but another change.</summary>
    /// <param name="entry">The entity, which is now unchanged or detached.</param>
    /// <param name="before">Its values just before. Unlike <c>Attach</c>, a reload has set the original ones.</param>
    internal void OnWithdrawn(EntityEntry entry, EntityValues before)
    {
        if (entry.State == EntityState.Detached)
            _detached = _detached.Add(entry.Entity);
        else if (_values?.GetValueOrDefault(entry.Entity) is not { } saved || WasReverted() || WasReloaded(saved))
            _reloaded = _reloaded.Add(entry.Entity);

        bool WasReverted() => before.Differ(entry, allowsStamps: false);

        bool WasReloaded(EntityValues saved) =>
            !before.HadOriginalValues && (Differs(saved, entry) || (HasFailed && saved.HadOriginalValues));
    }

    /// <summary>Returns an entity that the next save would not store as this one; null for an exact repeat.</summary>
    internal object? FindDifference()
    {
        var states = StatesOf(context.Changes());
        return _states.FirstOrDefault(each => !IsSame(each.Key, each.Value)).Key
            ?? states.Keys.FirstOrDefault(entity => !_states.ContainsKey(entity))
            ?? _values?.FirstOrDefault(each => Differs(each.Value, each.Value.Entry)).Key;

        bool IsSame(object entity, EntityState before) =>
            !_detached.Contains(entity) && !_reloaded.Contains(entity) && states.GetValueOrDefault(entity) == before;
    }

    /// <summary>Returns the strongest evidence among the entities that a later save shares with this one.</summary>
    internal (object Entity, Repeat Repeat) Compare(List<EntityEntry> shared, DbContext saving)
    {
        // Unrelated contexts may update one cached instance as a part of their graphs.
        var mayBeUnrelated = saving.ContextId != _contextId && HasOtherWork(shared, saving);
        return shared
            .Select(entry =>
                mayBeUnrelated && _states.GetValueOrDefault(entry.Entity) != EntityState.Added
                    ? (entry.Entity, Repeat: Repeat.None)
                    : (entry.Entity, Repeat: Compare(entry, saving.ContextId))
            )
            .MaxBy(static each => each.Repeat);
    }

    /// <summary>True if the context was cleared since, or has detached all the entities that it has stored.</summary>
    internal bool IsCleared() =>
        _generation != generation.Current
        || (
            _states.Values.Any(static state => state != EntityState.Deleted)
            && !context.TrackedEntities().Any(_states.ContainsKey)
        );

    private void SetStates(Dictionary<object, EntityState> states)
    {
        foreach (var entity in states.Keys.Where(each => !_states.ContainsKey(each) && !Incidental.Contains(each)))
            EntityHistory.Add(entity, this);
        foreach (var entity in _states.Keys.Where(each => !states.ContainsKey(each)))
            EntityHistory.Remove(entity, this);
        _states = states;
    }

    /// <summary>
    /// A deletion brings no cached instance into a save, and neither do an override's audit rows. Those have no
    /// navigations, and each save adds new ones.
    /// </summary>
    private bool HasOtherWork(List<EntityEntry> shared, DbContext saving)
    {
        var auditTypes = saving
            .Changes()
            .Where(each => overridesSave && each.State == EntityState.Added && !each.Navigations.Any())
            .Select(static each => each.Entity.GetType())
            .ToHashSet();
        var known = Incidental.Union(shared.Select(static each => each.Entity));
        return _states.Any(each =>
            !known.Contains(each.Key)
            && (
                each.Value == EntityState.Modified
                || (each.Value == EntityState.Added && !auditTypes.Contains(each.Key.GetType()))
            )
        );
    }

    private Repeat Compare(EntityEntry entry, DbContextId other)
    {
        // An owned entity may be a value that many owners use, and is marked for its owner's token.
        var isOwned = entry.Metadata.IsOwned();
        if (
            _reloaded.Contains(entry.Entity)
            || (isOwned && (other != _contextId || HasOnlyNewTokens(entry) || HasLostOwners()))
        )
            return Repeat.None;
        if (isOwned && !_reloaded.IsEmpty)
            return Repeat.Owned;
        var (before, now) = (_states.GetValueOrDefault(entry.Entity), entry.State);

        // Update finds the key that the database has generated for a rolled-back insert.
        var isSame =
            (before == now || (before, now) is (EntityState.Added, EntityState.Modified))
            && (
                _values?.GetValueOrDefault(entry.Entity) is { } values
                    ? !values.Differ(entry, allowsStamps: true, IsGenerated)
                    : now != EntityState.Modified
            );
        return !isSame ? Repeat.Entity
            : now == EntityState.Added || StrategyAttempt.Current.IsRetryOf(_attempt) ? Repeat.Retry
            : Repeat.Values;

        bool IsGenerated(IProperty property) =>
            before == EntityState.Added
                ? property.ValueGenerated != ValueGenerated.Never || property.IsForeignKey()
                : property.ValueGenerated.HasFlag(ValueGenerated.OnUpdate);
    }

    /// <summary>True if the save had entities that are not owned, and the context tracks none of them now.</summary>
    private bool HasLostOwners()
    {
        var owners = NoEntities.Union(
            _values?.Where(static each => !each.Value.Entry.Metadata.IsOwned()).Select(static each => each.Key) ?? []
        );
        return !owners.IsEmpty && !context.TrackedEntities().Any(owners.Contains);
    }

    private static Dictionary<object, EntityState> StatesOf(IEnumerable<EntityEntry> changes) =>
        changes.ToDictionary(static each => each.Entity, static each => each.State, ReferenceEqualityComparer.Instance);

    private static bool HasOnlyNewTokens(EntityEntry entry) =>
        entry.State == EntityState.Modified
        && entry.Properties.All(static each => !each.IsModified || each.Metadata.IsConcurrencyToken);

    private bool Differs(EntityValues values, EntityEntry entry) => values.Differ(entry, allowsStamps: overridesSave);
}

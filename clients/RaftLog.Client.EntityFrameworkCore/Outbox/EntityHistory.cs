using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The saves of each entity instance whose records have not committed. Thread-safe, because contexts may share an
/// instance.
/// </summary>
internal static class EntityHistory
{
    private static readonly ConditionalWeakTable<object, StrongBox<ImmutableArray<ChangeSet>>> Saves = [];

    internal static ImmutableArray<ChangeSet> Of(object entity) =>
        Saves.TryGetValue(entity, out var saves) ? saves.Value : [];

    internal static void Add(object entity, ChangeSet save) =>
        ImmutableInterlocked.Update(ref Saves.GetValue(entity, static _ => new([])).Value, all => all.Add(save));

    internal static void Remove(object entity, ChangeSet save)
    {
        if (Saves.TryGetValue(entity, out var saves))
            ImmutableInterlocked.Update(ref saves.Value, all => all.Remove(save));
    }
}

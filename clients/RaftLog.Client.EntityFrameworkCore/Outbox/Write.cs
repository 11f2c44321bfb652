using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The insertion or deletion of an entity, or the update of one of its properties.</summary>
internal readonly record struct Write(IEntityType Type, EntityState State, IPropertyBase? Property = null)
{
    /// <summary>Returns the writes of the next save.</summary>
    internal static List<Write> ListPending(DbContext context)
    {
        var changes = context.Changes().ToList();
        return changes.Exists(static each => each.State == EntityState.Deleted)
            ?
            [
                .. changes
                    .GroupBy(IdentityOf)
                    .SelectMany(static row => OfRow([.. row.OrderBy(static each => each.State)])),
            ]
            : [.. changes.SelectMany(Of)];
    }

    private static (IEntityType, string) IdentityOf(EntityEntry entry) =>
        (
            entry.Metadata,
            string.Join(
                '\0',
                entry
                    .Properties.Where(static each => each.Metadata.IsPrimaryKey())
                    .Select(static each => each.CurrentValue)
            )
        );

    /// <summary>An instance that replaces another, like a value object, updates only the changed columns.</summary>
    private static IEnumerable<Write> OfRow(List<EntityEntry> entries) =>
        entries is [{ State: EntityState.Deleted } replaced, { State: EntityState.Added } added]
            ? from each in added.Properties
            where
                !each
                    .Metadata.GetValueComparer()
                    .Equals(replaced.Property(each.Metadata).CurrentValue, each.CurrentValue)
            select new Write(added.Metadata, EntityState.Modified, each.Metadata)
            : entries.SelectMany(Of);

    private static IEnumerable<Write> Of(EntityEntry entry) =>
        entry.State != EntityState.Modified
            ? [new(entry.Metadata, entry.State)]
            : ModifiedOf(entry.Properties, entry.ComplexProperties)
                .Concat(entry.ComplexCollections.Where(static each => each.IsModified))
                .Select(member => new Write(entry.Metadata, entry.State, member.Metadata));

    private static IEnumerable<MemberEntry> ModifiedOf(
        IEnumerable<PropertyEntry> properties,
        IEnumerable<ComplexPropertyEntry> complex
    ) =>
        properties
            .Where(static each => each.IsModified)
            .Concat(complex.SelectMany(static each => ModifiedOf(each.Properties, each.ComplexProperties)));
}

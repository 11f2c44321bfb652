using System.Collections;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>A copy of an entity's values, including those of its complex properties.</summary>
internal sealed class EntityValues(EntityEntry entry)
{
    private static readonly string[] VersionNames = ["Version", "Stamp", "Token", "ETag"];

    /// <summary>The usual limit of a failing save's duration, by which its stamps precede the copy.</summary>
    private static readonly TimeSpan SaveTimeMax = TimeSpan.FromMinutes(2);

    private readonly long _copiedAt = TimeProvider.System.GetTimestamp();
    private readonly List<(IProperty Property, object? Value)> _values =
    [
        .. entry.Properties.Select(static each => Snapshot(each.Metadata, each.CurrentValue)),
        .. ComplexValuesOf(entry.Metadata, entry.Entity),
    ];

    internal EntityEntry Entry => entry;

    /// <summary>False for an entity that was attached with its new values.</summary>
    internal bool HadOriginalValues { get; } = entry.State == EntityState.Modified && HasDistinctOriginals(entry);

    /// <summary>Compares the values with later ones, except for versions.</summary>
    /// <param name="later">The same entity.</param>
    /// <param name="allowsStamps">True to accept a time that has advanced with the clock, like an audit stamp.</param>
    /// <param name="isGenerated">Selects the properties that a save in between has set; null for none.</param>
    internal bool Differ(EntityEntry later, bool allowsStamps, Predicate<IProperty>? isGenerated = null)
    {
        var values = new EntityValues(later)._values;
        return values.Count != _values.Count || !_values.Zip(values, IsSame).All(static isSame => isSame);

        bool IsSame((IProperty Property, object? Value) before, (IProperty Property, object? Value) after) =>
            before.Property == after.Property
            && (
                before.Property.GetValueComparer().Equals(before.Value, after.Value)
                || IsVersion(before.Property)
                || isGenerated?.Invoke(before.Property) == true
                || (allowsStamps && IsRestamped(before.Value, after.Value))
            );
    }

    /// <summary>True if a property's original value is not its current one. One strategy stores no originals.</summary>
    private static bool HasDistinctOriginals(EntityEntry entry) =>
        entry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.ChangingAndChangedNotifications
            ? entry.Properties.Any(static each => !each.IsModified && !each.Metadata.IsKey())
            : entry.Properties.Any(static each =>
                !each.Metadata.GetValueComparer().Equals(each.OriginalValue, each.CurrentValue)
            );

    private static bool IsVersion(IProperty property) =>
        property.IsConcurrencyToken
        && (
            property.ValueGenerated.HasFlag(ValueGenerated.OnUpdate)
            || Array.Exists(VersionNames, name => property.Name.Contains(name, StringComparison.OrdinalIgnoreCase))
        );

    private bool IsRestamped(object? before, object? after)
    {
        var advance = (before, after) switch
        {
            (DateTime a, DateTime b) => b - a,
            (DateTimeOffset a, DateTimeOffset b) => b - a,
            _ => TimeSpan.Zero,
        };
        return advance > TimeSpan.Zero && advance < TimeProvider.System.GetElapsedTime(_copiedAt) + SaveTimeMax;
    }

    private static IEnumerable<(IProperty, object?)> ComplexValuesOf(ITypeBase type, object owner) =>
        from complex in type.GetComplexProperties()
        where !complex.IsShadowProperty()
        let value = complex.GetGetter().GetClrValue(owner)
        from item in (
            complex.IsCollection ? value as IEnumerable ?? Array.Empty<object>() : new[] { value }
        ).OfType<object>()
        from each in complex
            .ComplexType.GetProperties()
            .Where(static property => !property.IsShadowProperty())
            .Select(property => Snapshot(property, property.GetGetter().GetClrValue(item)))
            .Concat(ComplexValuesOf(complex.ComplexType, item))
        select each;

    private static (IProperty, object?) Snapshot(IProperty property, object? value) =>
        (property, property.GetValueComparer().Snapshot(value));
}

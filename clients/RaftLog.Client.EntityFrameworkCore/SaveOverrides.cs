using System.Collections.Concurrent;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>A context's own methods to save, in which it may collect domain events.</summary>
/// <param name="HasAny">True if it overrides, hides or overloads one of them.</param>
/// <param name="IsOnlySync">True if only a call of <see cref="DbContext.SaveChanges()"/> reaches an override.</param>
internal readonly record struct SaveOverrides(bool HasAny, bool IsOnlySync)
{
    private static readonly ConcurrentDictionary<Type, SaveOverrides> ByType = new();

    internal static SaveOverrides Of(DbContext context) => ByType.GetOrAdd(context.GetType(), Find);

    private static SaveOverrides Find(Type type)
    {
        var own = type.GetMethods()
            .Where(static each => each.Name is nameof(DbContext.SaveChanges) or nameof(DbContext.SaveChangesAsync))
            .Where(static each => each.DeclaringType != typeof(DbContext))
            .ToList();
        var overridden = own.Where(static each => each.GetBaseDefinition().DeclaringType == typeof(DbContext))
            .Select(static each => each.Name)
            .Distinct();
        return new(own.Count > 0, overridden.ToList() is [nameof(DbContext.SaveChanges)]);
    }
}

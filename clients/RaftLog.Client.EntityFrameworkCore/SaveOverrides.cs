using System.Collections.Concurrent;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>The methods to save that a context overrides, and in which it may collect domain events.</summary>
internal readonly record struct SaveOverrides(bool HasSync, bool HasAsync)
{
    private static readonly ConcurrentDictionary<Type, SaveOverrides> ByType = new();

    internal static SaveOverrides Of(DbContext context) =>
        ByType.GetOrAdd(context.GetType(), static type =>
            new(Overrides(type, nameof(DbContext.SaveChanges)), Overrides(type, nameof(DbContext.SaveChangesAsync)))
        );

    private static bool Overrides(Type type, string method) =>
        type.GetMethods().Any(each => each.Name == method && each.DeclaringType != typeof(DbContext));
}

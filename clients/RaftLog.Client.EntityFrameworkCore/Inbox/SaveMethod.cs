using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>
/// Chooses between <c>SaveChanges</c> and <c>SaveChangesAsync</c>. The wrong one would bypass an override or an
/// interceptor, and the domain events that it collects.
/// </summary>
internal static class SaveMethod
{
    private static readonly ConcurrentDictionary<Type, (bool Sync, bool Async)> OverridesByType = new();

    /// <exception cref="InvalidOperationException">Each method would bypass some of the application's code.</exception>
    internal static bool IsSynchronous(DbContext context, InboxOptions options)
    {
        if (options.SavesSynchronously is { } chosen)
            return chosen;
        var interceptors = Interceptors
            .AllOf(context.GetService<IDbContextOptions>())
            .OfType<SaveChangesInterceptor>()
            .Select(static each => OverridesByType.GetOrAdd(each.GetType(), FindOverrides))
            .ToList();
        var needsAsync = interceptors.Contains((Sync: false, Async: true));
        var overrides = SaveOverrides.Of(context);
        if (overrides.IsOnlySync && needsAsync)
            throw new InvalidOperationException(
                $"{context.GetType().Name} overrides only SaveChanges, and an interceptor only SavingChangesAsync, so a handler's save would bypass one of them. Set InboxOptions.SavesSynchronously to the method that the application uses."
            );
        return overrides.IsOnlySync
            || (!overrides.HasAny && !needsAsync && interceptors.Contains((Sync: true, Async: false)));
    }

    private static (bool Sync, bool Async) FindOverrides(Type interceptor)
    {
        var own = interceptor
            .GetMethods()
            .Where(static each => each.DeclaringType != typeof(SaveChangesInterceptor))
            .Select(static each => each.Name)
            .ToList();
        return (
            own.Contains(nameof(SaveChangesInterceptor.SavingChanges)),
            own.Contains(nameof(SaveChangesInterceptor.SavingChangesAsync))
        );
    }
}

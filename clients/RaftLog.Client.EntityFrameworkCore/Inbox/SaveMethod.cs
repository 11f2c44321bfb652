using System.Reflection;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>The inbox's choice between <c>SaveChanges</c> and <c>SaveChangesAsync</c>.</summary>
internal static class SaveMethod
{
    private static readonly string[] Steps =
    [
        nameof(DbContext.SaveChanges),
        nameof(ISaveChangesInterceptor.SavingChanges),
        nameof(ISaveChangesInterceptor.SavedChanges),
    ];

    internal static bool IsSynchronous(DbContext context, InboxOptions options) =>
        options.SavesSynchronously ?? SaveOverrides.Of(context).IsOnlySync;

    /// <summary>
    /// Names each override and interceptor method that exists only in the other form, unless the application has
    /// chosen. Such a method may collect events or forbid its form, so it cannot decide.
    /// </summary>
    internal static void WarnOfBypassedMethods(DbContext context, InboxOptions options, Database database)
    {
        if (options.SavesSynchronously is not null)
            return;
        var (used, other) = IsSynchronous(context, options) ? ("", "Async") : ("Async", "");
        foreach (var methods in ApplicationMethods(context).GroupBy(static each => each.DeclaringType))
        {
            var names = methods.Select(static each => each.Name.Split('.')[^1]).ToList();
            foreach (var name in Steps.Where(step => names.Contains(step + other) && !names.Contains(step + used)))
                DatabaseLog.MethodBypassed(database.Log, database.Name, $"{methods.Key?.Name}.{name}{other}");
        }
    }

    private static IEnumerable<MethodInfo> ApplicationMethods(DbContext context)
    {
        var methods = Interceptors
            .OfApplication(context)
            .OfType<ISaveChangesInterceptor>()
            .SelectMany(static each => each.GetType().GetInterfaceMap(typeof(ISaveChangesInterceptor)).TargetMethods);
        for (var type = context.GetType(); type is not null; type = type.BaseType)
            methods = methods.Concat(
                type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly)
                    .Where(static each => each.GetBaseDefinition().DeclaringType == typeof(DbContext))
            );
        return methods.Where(static each => each.Module != typeof(DbContext).Module);
    }
}

using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>The inbox's choice between <c>SaveChanges</c> and <c>SaveChangesAsync</c>.</summary>
internal static class SaveMethod
{
    internal static bool IsSynchronous(DbContext context, InboxOptions options) =>
        options.SavesSynchronously ?? SaveOverrides.Of(context).IsOnlySync;

    /// <summary>
    /// Names the interceptors that have only the other method, unless the application has chosen. Such an interceptor
    /// may collect events or forbid its method, so it cannot decide.
    /// </summary>
    internal static void WarnOfBypassedInterceptors(DbContext context, InboxOptions options, Database database)
    {
        if (options.SavesSynchronously is not null)
            return;
        var (used, other) = (
            nameof(ISaveChangesInterceptor.SavingChangesAsync),
            nameof(ISaveChangesInterceptor.SavingChanges)
        );
        if (IsSynchronous(context, options))
            (used, other) = (other, used);
        foreach (var interceptor in Interceptors.OfApplication(context).OfType<ISaveChangesInterceptor>())
        {
            var own = interceptor
                .GetType()
                .GetInterfaceMap(typeof(ISaveChangesInterceptor))
                .TargetMethods.Where(static each => each.Module != typeof(DbContext).Module)
                .Select(static each => each.Name.Split('.')[^1])
                .ToList();
            if (own.Contains(other) && !own.Contains(used))
                DatabaseLog.InterceptorBypassed(database.Log, database.Name, interceptor.GetType().Name, other);
        }
    }
}

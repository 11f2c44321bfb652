using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// Checks that a scope has exactly one context, and that it is the scope's own. With another instance, the inbox would
/// commit its mark without the handler's changes, and nobody would save the records of <see cref="IOutbox"/>.
/// </summary>
internal static class ContextLifetime
{
    /// <exception cref="InvalidOperationException">The context is not scoped, or another service type has its
    /// own.</exception>
    internal static async Task CheckAsync<TContext>(IServiceCollection services, IServiceProvider root, string user)
        where TContext : DbContext
    {
        var (name, scope, other) = (typeof(TContext).Name, root.CreateAsyncScope(), root.CreateAsyncScope());
        await using (scope.ConfigureAwait(false))
        await using (other.ConfigureAwait(false))
        {
            var context = scope.ServiceProvider.GetRequiredService<TContext>();
            if (
                context != scope.ServiceProvider.GetService<TContext>()
                || context == other.ServiceProvider.GetService<TContext>()
            )
                throw new InvalidOperationException(
                    $"{name} must be a scoped service, so that {user} shares it with the scope's other services. Register it with the default lifetime."
                );
            foreach (
                var type in services.Select(static each => each.ServiceType).Where(typeof(TContext).IsAssignableTo)
            )
            {
                if (scope.ServiceProvider.GetService(type) is TContext second && second != context)
                    throw new InvalidOperationException(
                        $"{type.Name} resolves to a second {name}, which {user} does not share. Register it with AddScoped<{type.Name}>(services => services.GetRequiredService<{name}>())."
                    );
            }
        }
    }
}

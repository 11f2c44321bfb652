using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Adds this package's interceptors to a context's options, and finds them there.</summary>
internal static class Interceptors
{
    /// <summary>
    /// May be repeated, as after a test has replaced the options. A context gets the interceptor once, and before the
    /// application's own, which may throw.
    /// </summary>
    internal static void Add<TContext, TInterceptor>(
        IServiceCollection services,
        Func<IServiceProvider, TInterceptor> get,
        Action<DbContextOptionsBuilder>? configure = null
    )
        where TContext : DbContext
        where TInterceptor : IInterceptor
    {
        var added = new ServiceCollection().ConfigureDbContext<TContext>(
            (provider, options) =>
            {
                if (Find<TInterceptor>(options.Options) is null)
                    options.AddInterceptors(get(provider));
                configure?.Invoke(options);
            }
        );
        foreach (var descriptor in added)
            services.Insert(0, descriptor);
    }

    internal static TInterceptor? Find<TInterceptor>(DbContext context) =>
        Find<TInterceptor>(context.GetService<IDbContextOptions>());

    private static TInterceptor? Find<TInterceptor>(IDbContextOptions options) =>
        (options.FindExtension<CoreOptionsExtension>()?.Interceptors ?? []).OfType<TInterceptor>().FirstOrDefault();
}

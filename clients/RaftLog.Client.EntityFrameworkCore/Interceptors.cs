using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Adds this package's interceptors to a context's options, and finds them there.</summary>
internal static class Interceptors
{
    /// <summary>
    /// May be repeated, as after a test has replaced the options. A context gets the interceptor once, and before the
    /// application's own, which may throw. With <paramref name="isLast"/>, it follows those of earlier registrations.
    /// </summary>
    internal static void Add<TContext, TInterceptor>(
        IServiceCollection services,
        Func<IServiceProvider, TInterceptor> get,
        Action<DbContextOptionsBuilder>? configure = null,
        bool isLast = false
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
            services.Insert(isLast ? services.Count : 0, descriptor);
    }

    internal static TInterceptor? Find<TInterceptor>(DbContext context) =>
        Find<TInterceptor>(context.GetService<IDbContextOptions>());

    /// <summary>Returns the interceptors that the application has added.</summary>
    internal static IEnumerable<IInterceptor> OfApplication(DbContext context) =>
        AllOf(context.GetService<IDbContextOptions>())
            .Where(static each => each.GetType().Assembly != typeof(Interceptors).Assembly);

    private static TInterceptor? Find<TInterceptor>(IDbContextOptions options) =>
        AllOf(options).OfType<TInterceptor>().FirstOrDefault();

    internal static IEnumerable<IInterceptor> AllOf(IDbContextOptions options) =>
        options.FindExtension<CoreOptionsExtension>()?.Interceptors ?? [];
}

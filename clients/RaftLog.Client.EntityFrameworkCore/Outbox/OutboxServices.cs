using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>Adds the outbox's services to EF Core's internal ones, unless the application supplies those.</summary>
internal sealed class OutboxServices : IDbContextOptionsExtension
{
    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    /// <summary>A pool resets the services in their order, and the change tracker is one of them.</summary>
    public void ApplyServices(IServiceCollection services) =>
        services
            .AddScoped<IInterceptors, OrderedInterceptors>()
            .AddScoped<UnsavedRecordsMonitor>()
            .Insert(
                0,
                ServiceDescriptor.Scoped<IResettableService, UnsavedRecordsMonitor>(static scope =>
                    scope.GetRequiredService<UnsavedRecordsMonitor>()
                )
            );

    public void Validate(IDbContextOptions options)
    {
        // The extension has no options.
    }

    internal static void AddTo(DbContextOptionsBuilder options) =>
        ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new OutboxServices());

    /// <summary>Puts the application's interceptors between the outbox's two, whenever they were registered.</summary>
    private sealed class OrderedInterceptors(
        IServiceProvider scope,
        IEnumerable<IInterceptor> injected,
        IEnumerable<IInterceptorAggregator> aggregators
    ) : IInterceptors
    {
        /// <summary>The options are not available while the context creates its services.</summary>
        private List<IInterceptor> All =>
            field ??= [
                .. injected
                    .Concat(Interceptors.AllOf(scope.GetRequiredService<IDbContextOptions>()))
                    .OrderBy(static each =>
                        each switch
                        {
                            OutboxInterceptor => 0,
                            CollectingInterceptor => 2,
                            _ => 1,
                        }
                    ),
            ];

        public TInterceptor? Aggregate<TInterceptor>()
            where TInterceptor : class, IInterceptor
        {
            var all = aggregators
                .First(static each => each.InterceptorType == typeof(TInterceptor))
                .AggregateInterceptors(All);
            if (
                typeof(TInterceptor) == typeof(ISaveChangesInterceptor)
                && (All, all) is ([OutboxInterceptor outbox, ..], ISaveChangesInterceptor saves)
            )
                all = new SaveScopeInterceptor(outbox, saves);
            return (TInterceptor?)all;
        }
    }

    private sealed class ExtensionInfo(OutboxServices extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) =>
            other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) =>
            debugInfo["RaftLog:Outbox"] = "1";
    }
}

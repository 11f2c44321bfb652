using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Logs the records that a context still tracks when it is disposed or returns to its pool. No interceptor sees that,
/// so this is one of the context's own services.
/// </summary>
internal sealed class UnsavedRecordsMonitor(IUpdateAdapterFactory adapters) : IResettableService, IDisposable
{
    private (PendingRecords Records, IUpdateAdapter Tracker, Database Database)? _watched;

    public void ResetState()
    {
        if (_watched is not var (records, tracker, database))
            return;
        _watched = null;
        if (records.End() is not [_, ..] rows)
            return;

        // The context's own ChangeTracker throws by now.
        var added = tracker
            .Entries.Where(static each => each.EntityState == EntityState.Added)
            .Select(static each => each.ToEntityEntry().Entity)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        if (rows.FindAll(added.Contains) is [var first, ..] unsaved)
            DatabaseLog.RecordsNotSaved(database.Log, database.Name, unsaved.Count, OutboxTable.TopicOf(first));
    }

    public Task ResetStateAsync(CancellationToken cancellationToken = default)
    {
        ResetState();
        return Task.CompletedTask;
    }

    public void Dispose() => ResetState();

    internal static void AddTo(DbContextOptionsBuilder options) =>
        ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new Extension());

    /// <summary>Does nothing if the application supplies EF Core's internal service provider.</summary>
    internal static void Watch(DbContext context, PendingRecords records, Database database) =>
        context.GetInfrastructure().GetService<UnsavedRecordsMonitor>()?.Watch(records, database);

    private void Watch(PendingRecords records, Database database) =>
        _watched ??= (records, adapters.Create(), database);

    private sealed class Extension : IDbContextOptionsExtension
    {
        public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

        /// <summary>A pool resets the services in their order, and the change tracker is one of them.</summary>
        public void ApplyServices(IServiceCollection services) =>
            services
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
    }

    private sealed class ExtensionInfo(Extension extension) : DbContextOptionsExtensionInfo(extension)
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

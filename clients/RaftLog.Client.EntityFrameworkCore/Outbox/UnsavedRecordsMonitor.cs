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

    /// <summary>Does nothing if the application supplies EF Core's internal service provider.</summary>
    internal static void Watch(DbContext context, PendingRecords records, Database database) =>
        context.GetInfrastructure().GetService<UnsavedRecordsMonitor>()?.Watch(records, database);

    private void Watch(PendingRecords records, Database database) =>
        _watched ??= (records, adapters.Create(), database);
}

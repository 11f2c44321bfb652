using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore.Model;

/// <summary>A way in which a save fails.</summary>
internal enum Fault
{
    None,
    Statement,
    Transient,
    Cancellation,
    Validation,
}

/// <summary>An application's interceptors: they turn domain events into records, and inject one fault.</summary>
internal sealed class Faults : DbCommandInterceptor, ISaveChangesInterceptor
{
    internal Fault Next { get; set; }

    internal Queue<long> Events { get; } = [];

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        BeginSaveAsync(eventData.Context!).GetAwaiter().GetResult();
        return result;
    }

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        await BeginSaveAsync(eventData.Context!);
        return result;
    }

    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result
    )
    {
        if (!command.CommandText.Contains("RaftLogOutbox", StringComparison.Ordinal))
            return result;
        (var fault, Next) = (Next, Fault.None);
        return fault switch
        {
            Fault.Statement => throw new IOException("The statement has failed."),
            Fault.Transient => throw new TimeoutException(),
            Fault.Cancellation => throw new OperationCanceledException(),
            _ => result,
        };
    }

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    ) => new(ReaderExecuting(command, eventData, result));

    internal static Task AddRecordAsync(DbContext context, long unit) =>
        context.AddRecordAsync("orders", "k", $"{unit}");

    private async Task BeginSaveAsync(DbContext context)
    {
        // As when it lists the entities for their events.
        if (Events.Count > 0)
            context.ChangeTracker.DetectChanges();
        while (Events.TryDequeue(out var unit))
            await AddRecordAsync(context, unit);
        if (Next == Fault.Validation)
            throw new FormatException("An entity is invalid.");
    }
}

using System.Data;
using System.Data.Common;
using System.Diagnostics.Metrics;
using RaftLog.Client.Hosting;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>Gives each context type its own middleware type.</summary>
internal sealed class InboxMiddleware<TContext>(TContext context, TimeProvider time) : InboxMiddleware(context, time)
    where TContext : DbContext;

/// <summary>Commits the marks of an attempt's records in one transaction with the handler's changes.</summary>
/// <param name="db">The context of the attempt's scope, which the handler shares.</param>
/// <param name="time">Dates the marks.</param>
internal abstract class InboxMiddleware(DbContext db, TimeProvider time) : IHandlerMiddleware
{
    /// <summary>The server's statement timeout, which a lock can cause as it does the client's.</summary>
    private const string StatementCancelled = "57014";

    private static readonly Counter<long> Repeats = Instruments.Meter.CreateCounter<long>(
        "raftlog.client.inbox.repeats",
        "{message}",
        "Records that the inbox has skipped, because their group had handled them."
    );

    private readonly InboxTable _table = new(db);

    public async ValueTask InvokeAsync<TKey, TValue>(
        HandlerContext<TKey, TValue> context,
        Func<CancellationToken, ValueTask> next,
        CancellationToken ct
    )
    {
        if (db.Database.CurrentTransaction is not null)
            throw new InvalidOperationException(
                "The inbox needs its own transaction, but the context already has one. Remove the middleware that begins it from this handler."
            );
        try
        {
            await SingleAttempt.RunAsync(db, () => RunAsync(context, next, ct)).ConfigureAwait(false);
        }
        catch
        {
            // Outer middleware may call again with the same context.
            db.ChangeTracker.Clear();
            throw;
        }
    }

    /// <summary>Runs a step that does not depend on the record, so that its failure uses up no attempt.</summary>
    private static async Task<T> AsDependencyAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Failure.Mark(e, FailureKind.Outage);
            throw;
        }
    }

    private async Task RunAsync<TKey, TValue>(
        HandlerContext<TKey, TValue> context,
        Func<CancellationToken, ValueTask> next,
        CancellationToken ct
    )
    {
        var transaction = await AsDependencyAsync(() => db.Database.BeginTransactionAsync(ct)).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            ReconnectGuard.Instance.Begin(db);
            try
            {
                if (await HandleAsync(context, next, ct).ConfigureAwait(false))
                    await transaction.CommitAsync(ct).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (
                    db.Database.GetDbConnection().State is ConnectionState.Closed or ConnectionState.Broken
                    || Failure.HasCause(e, static cause =>
                        cause is DbException { IsTransient: true } or DbException { SqlState: StatementCancelled }
                    )
                )
                    Failure.Mark(e, FailureKind.Output);
                throw;
            }
            finally
            {
                ReconnectGuard.Instance.End(db);
            }
        }
    }

    /// <summary>
    /// Returns true if the transaction has the marks and the handler's changes, and is to be committed.
    /// </summary>
    private async Task<bool> HandleAsync<TKey, TValue>(
        HandlerContext<TKey, TValue> context,
        Func<CancellationToken, ValueTask> next,
        CancellationToken ct
    )
    {
        if (await AsDependencyAsync(() => MarkAsync(context, ct)).ConfigureAwait(false) is not [var first, ..])
            return false;
        await next(ct).ConfigureAwait(false);

        // The record will return, or becomes a dead letter that can be redriven.
        if (context.Delivery?.Outcome is ShareOutcome.Released or ShareOutcome.Rejected)
            return false;

        // A statement whose exception the handler has caught may have ended the transaction. The save would then commit
        // by itself, or the commit would roll back without an error.
        if ((await _table.FindAsync([first], ct).ConfigureAwait(false)).Count == 0)
            throw new InvalidOperationException("The inbox's transaction was rolled back while the handler ran.");
        await db.SaveChangesAsync(ct).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Inserts the marks of the new records, selects those records for the handler, and returns their ids.
    /// </summary>
    private async Task<List<Guid>> MarkAsync<TKey, TValue>(HandlerContext<TKey, TValue> context, CancellationToken ct)
    {
        var ids = context.RawRecords.Select(record => InboxTable.IdOf(context.GroupId, record)).ToList();
        var seen = await _table.FindAsync(ids, ct).ConfigureAwait(false);
        var fresh = ids.Zip(context.Records).Where(each => seen.Add(each.First)).ToList();
        if (fresh.Count < ids.Count)
            Repeats.Add(
                ids.Count - fresh.Count,
                new KeyValuePair<string, object?>("messaging.consumer.group.name", context.GroupId)
            );
        context.Selection = fresh.ConvertAll(static each => each.Second);
        ids = fresh.ConvertAll(static each => each.First);
        if (ids.Count > 0)
            await _table.InsertAsync(ids, time.GetUtcNow().ToUnixTimeMilliseconds(), ct).ConfigureAwait(false);
        return ids;
    }
}

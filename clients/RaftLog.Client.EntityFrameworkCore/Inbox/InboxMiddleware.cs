using System.Data;
using System.Data.Common;
using System.Diagnostics.Metrics;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.EntityFrameworkCore.Outbox;
using RaftLog.Client.Hosting;
using RaftLog.Client.Telemetry;
using RaftLog.Primitives;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>Gives each context type its own middleware type.</summary>
internal sealed class InboxMiddleware<TContext>(TContext context, InboxOptions options, TimeProvider time)
    : InboxMiddleware(context, options, time)
    where TContext : DbContext;

/// <summary>Commits the marks of an attempt's records in one transaction with the handler's changes.</summary>
/// <param name="db">The context of the attempt's scope, which the handler shares.</param>
/// <param name="options">The inbox's options.</param>
/// <param name="time">Dates the marks.</param>
internal abstract class InboxMiddleware(DbContext db, InboxOptions options, TimeProvider time)
    : IHandlerMiddleware,
        IDisposable
{
    private static readonly Counter<long> Repeats = Instruments.Meter.CreateCounter<long>(
        "raftlog.client.inbox.repeats",
        "{message}",
        "Records that the inbox has skipped, because their group had handled them."
    );

    private readonly InboxTable _table = new(db);

    /// <summary>The rows by which this attempt checks its database; null if it cannot.</summary>
    private InboxProgress.Expectation? _expected;

    /// <summary>The ids that the marks have while the handler runs; empty if they keep their own.</summary>
    private List<Guid> _temporaryIds = [];

    /// <summary>The source of the outbox ids that follow this attempt's mark.</summary>
    private RecordIds? _ids;

    private bool _isInHandler;

    /// <summary>True once the scope has ended. A pool may then have given the context to other code.</summary>
    private volatile bool _isDisposed;

    /// <summary>A retry rule applies only to the handler's own statements.</summary>
    private FailureKind KindOfOutage => _isInHandler ? FailureKind.Output : FailureKind.Outage;

    private IsolationLevel Isolation =>
        options.IsolationLevel == IsolationLevel.Unspecified && db.IsMySql()
            ? IsolationLevel.ReadCommitted
            : options.IsolationLevel;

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
        catch (Exception e) when (!_isDisposed)
        {
            context.HasConflict = Failure.HasCause(e, static cause =>
                cause is DbUpdateConcurrencyException || (cause is DbException error && Providers.IsConflict(error))
            );

            // A cancelled statement looks like a timeout of the database.
            if (
                !ct.IsCancellationRequested
                && Failure.HasCause(e, cause => cause is DbException error && db.IsTransient(error))
            )
                Failure.Mark(e, KindOfOutage);

            // Outer middleware may call again with the same context.
            db.ChangeTracker.Clear();
            throw;
        }
    }

    /// <summary>Precedes the context's disposal, also if a timeout has left the handler running.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _ids?.DeriveFrom(null);
        TransactionGuard.Instance.End(db);
    }

    /// <summary>A context's options may connect to its database, as for MySQL's server version.</summary>
    internal static TContext Resolve<TContext>(IServiceProvider scope)
        where TContext : DbContext
    {
        try
        {
            return scope.GetRequiredService<TContext>();
        }
        catch (Exception e) when (Failure.HasCause(e, static cause => cause is DbException))
        {
            Failure.Mark(e, FailureKind.Outage);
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
        var progress = context.Progress as InboxProgress;
        _expected = progress?.Expect(
            context.RawRecords.Select(static each => new TopicPartition(each.Topic, each.Partition))
        );
        var transaction = await AsDependencyAsync(() => db.Database.BeginTransactionAsync(Isolation, ct))
            .ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            var attempt = TransactionGuard.Instance.Begin(db);
            try
            {
                if (await HandleAsync(context, next, ct).ConfigureAwait(false) is not { } mark)
                    return;
                TransactionGuard.Instance.End(db);
                await transaction.CommitAsync(ct).ConfigureAwait(false);
                if (_expected is not null)
                    progress?.Committed(_expected, mark);
            }
            catch (Exception e)
                when (!_isDisposed
                    && !attempt.IsRolledBack
                    && !ct.IsCancellationRequested
                    && db.Database.GetDbConnection().State is ConnectionState.Closed or ConnectionState.Broken
                    && !Failure.HasCause(e, Providers.IsUnwritableValue)
                )
            {
                Failure.Mark(e, KindOfOutage);
                throw;
            }
            finally
            {
                if (!_isDisposed)
                    TransactionGuard.Instance.End(db);
            }
        }
    }

    /// <summary>
    /// Returns one of the marks if the transaction has them and the handler's changes, and is to be committed.
    /// </summary>
    private async Task<Guid?> HandleAsync<TKey, TValue>(
        HandlerContext<TKey, TValue> context,
        Func<CancellationToken, ValueTask> next,
        CancellationToken ct
    )
    {
        if (await AsDependencyAsync(() => MarkAsync(context, ct)).ConfigureAwait(false) is not [var first, ..] marks)
        {
            // Nothing was written, and a rollback would put the records of outer middleware in doubt.
            TransactionGuard.Instance.End(db);
            await db.Database.CommitTransactionAsync(ct).ConfigureAwait(false);
            return null;
        }

        _ids = marks.Count == 1 ? Interceptors.Find<OutboxInterceptor>(db)?.PendingOf(db).Ids : null;
        _ids?.DeriveFrom(first);
        try
        {
            return await CallAsync(context, next, marks, ct).ConfigureAwait(false) ? first : null;
        }
        finally
        {
            if (!_isDisposed)
                _ids?.DeriveFrom(null);
        }
    }

    /// <summary>Returns true if the handler's changes are saved.</summary>
    private async Task<bool> CallAsync<TKey, TValue>(
        HandlerContext<TKey, TValue> context,
        Func<CancellationToken, ValueTask> next,
        List<Guid> marks,
        CancellationToken ct
    )
    {
        _isInHandler = true;
        await next(ct).ConfigureAwait(false);
        _isInHandler = false;
        ObjectDisposedException.ThrowIf(_isDisposed, db);

        // The record will return, or becomes a dead letter that can be redriven.
        if (context.Delivery?.Outcome is ShareOutcome.Released or ShareOutcome.Rejected)
        {
            db.ChangeTracker.Clear();
            return false;
        }

        await RequireMarkAsync(_temporaryIds is [var temporary, ..] ? temporary : marks[0], ct).ConfigureAwait(false);

        // The application's code also runs in and after the save.
        await SaveAsync(ct).ConfigureAwait(false);
        await _table.ChangeIdsAsync(_temporaryIds, marks, ct).ConfigureAwait(false);
        await RequireMarkAsync(marks[0], ct).ConfigureAwait(false);
        return true;
    }

    /// <summary>Throws the failure of a save, even if an override of <c>SaveChangesAsync</c> has caught it.</summary>
    private async Task SaveAsync(CancellationToken ct)
    {
        Exception? failure = null;
        db.SaveChangesFailed += (_, e) => failure = e.Exception;
        db.SavedChanges += (_, _) => failure = null;
        if (SaveMethod.IsSynchronous(db, options))
            SaveSynchronously();
        else
            await db.SaveChangesAsync(ct).ConfigureAwait(false);
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);

        void SaveSynchronously() => db.SaveChanges();
    }

    /// <summary>
    /// A statement whose exception the application has caught may have ended the transaction. A save would then commit
    /// by itself, or the commit would roll back without an error.
    /// </summary>
    private async Task RequireMarkAsync(Guid mark, CancellationToken ct)
    {
        if ((await _table.ReadAsync([mark], ct).ConfigureAwait(false)).Count == 0)
            throw new InvalidOperationException("The inbox's transaction was rolled back while the handler ran.");
    }

    /// <summary>
    /// Inserts the marks of the new records, selects those records for the handler, and returns their ids.
    /// </summary>
    private async Task<List<Guid>> MarkAsync<TKey, TValue>(HandlerContext<TKey, TValue> context, CancellationToken ct)
    {
        var ids = context.RawRecords.Select(record => InboxTable.IdOf(context.GroupId, record)).ToList();
        var earlierIds = context.RawRecords.Select(record => InboxTable.EarlierIdOf(context.GroupId, record)).ToList();
        List<Guid> wanted = [.. ids, .. earlierIds.OfType<Guid>()];
        if (_expected is not null)
            wanted.AddRange([.. _expected.Offsets.Keys, .. _expected.Marks]);
        var rows = await _table.ReadAsync(wanted, ct).ConfigureAwait(false);
        if (_expected is not null && (context.Progress as InboxProgress)?.Check(_expected, rows) != true)
            _expected = null;
        var seen = rows.Keys.ToHashSet();
        var fresh = ids.Zip(context.Records, earlierIds)
            .Where(each => seen.Add(each.First) && !(each.Third is { } earlier && rows.ContainsKey(earlier)))
            .ToList();
        if (fresh.Count < ids.Count)
            Repeats.Add(
                ids.Count - fresh.Count,
                new KeyValuePair<string, object?>("messaging.consumer.group.name", context.GroupId)
            );
        context.Selection = fresh.ConvertAll(static each => each.Second);
        ids = fresh.ConvertAll(static each => each.First);
        if (ids.Count > 0)
            await _table.InsertAsync(ids, time.GetUtcNow().ToUnixTimeMilliseconds(), ct).ConfigureAwait(false);

        // In MySQL, a handler's statement can commit implicitly, and must not commit the marks of a failing attempt.
        _temporaryIds = db.IsMySql() ? ids.ConvertAll(static _ => Guid.NewGuid()) : [];
        await _table.ChangeIdsAsync(ids, _temporaryIds, ct).ConfigureAwait(false);
        return ids;
    }
}

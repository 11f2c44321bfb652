using System.Collections.Concurrent;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;
using IsolationLevel = System.Data.IsolationLevel;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Rejects a record for a table that no relay reads, such as a tenant's. Several connection strings can lead to one
/// table, so the lease decides if they differ. Thread-safe.
/// </summary>
internal sealed class RelayedTables
{
    /// <summary>A connection string may contain a token that rotates.</summary>
    private const int KnownMax = 1000;

    private readonly ConcurrentDictionary<Location, bool> _known = new();
    private readonly Database _database;
    private volatile string? _relayDatabase;
    private volatile string? _relaySession;

    /// <param name="database">Creates the relay's contexts.</param>
    /// <param name="relayContext">One of them.</param>
    internal RelayedTables(Database database, DbContext relayContext) =>
        (_database, _known[LocationOf(relayContext)]) = (database, true);

    /// <exception cref="InvalidOperationException">No relay reads the context's table.</exception>
    internal async ValueTask CheckAsync(DbContext context, CancellationToken ct)
    {
        var (location, mayBeElsewhere) = (LocationOf(context), SchemaSwitches.MayRedirect(context));
        if (!mayBeElsewhere && _known.ContainsKey(location))
            return;
        if (!await IsRelayedAsync(context, mayBeElsewhere ? null : location, ct).ConfigureAwait(false))
            throw new InvalidOperationException(
                $"No relay reads the table {location.Table} of this {_database.Name}, so the record would never be published. The relay uses the database and the schema that a context gets outside a request. Give all tenants one outbox with AddOutboxTables(schema), or run a relay for each database. In a copy of a database, empty {RelayLease.Name} first."
            );
        if (_known.Count >= KnownMax)
            _known.Clear();
        if (!mayBeElsewhere)
            _known[location] = true;
    }

    /// <summary>
    /// Reads the relay's side of the checks in advance. Otherwise each of the first saves would hold one connection and
    /// wait for a second, which can exhaust the pool. Never throws.
    /// </summary>
    internal async Task PrepareAsync(CancellationToken ct)
    {
        // After a failure, the first check reads it instead.
        await _database
            .UseAsync(async relay =>
            {
                if (!SchemaSwitches.MayRedirect(relay) || relay.IsSqlite())
                    return;
                _relayDatabase ??= await ReadNameAsync(relay, ct).ConfigureAwait(false);
                if (relay.IsMySql())
                    _relaySession ??= await ReadSessionAsync(relay, ct).ConfigureAwait(false);
            })
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>SQLite calls every database "main".</summary>
    private static string NameOf(DbContext context) =>
        context.IsSqlite()
            ? context.Database.GetDbConnection().DataSource
            : context.Database.GetDbConnection().Database;

    private static async Task<string> ReadNameAsync(DbContext context, CancellationToken ct)
    {
        await context.Database.OpenConnectionAsync(ct).ConfigureAwait(false);
        return NameOf(context);
    }

    private static async Task<string> ReadSessionAsync(DbContext context, CancellationToken ct) =>
        await context
            .Database.SqlQueryRaw<string>("SELECT CONCAT_WS('/', @@hostname, @@port, DATABASE()) AS Value")
            .SingleAsync(ct)
            .ConfigureAwait(false) + $"/{LocationOf(context).Table}";

    private static Location LocationOf(DbContext context) =>
        new(
            context.Database.GetConnectionString(),
            NameOf(context),
            context.Set<Row>(OutboxTable.Name).EntityType.GetSchemaQualifiedTableName()
        );

    /// <summary>An open connection may hide its password, or have a path that is made absolute.</summary>
    private static async Task<bool> HasLocationAsync(DbContext relay, Location location, CancellationToken ct)
    {
        if (LocationOf(relay) != location)
            await relay.Database.OpenConnectionAsync(ct).ConfigureAwait(false);
        return LocationOf(relay) == location;
    }

    private async Task<bool> IsRelayedAsync(DbContext context, Location? location, CancellationToken ct)
    {
        if (location is { } own && await AsRelayAsync(relay => HasLocationAsync(relay, own, ct)).ConfigureAwait(false))
            return true;
        if (context.IsMySql() && await HasRelaysSessionAsync(context, ct).ConfigureAwait(false))
            return true;
        if (await RelayLease.ReadStateAsync(context, ct).ConfigureAwait(false) is not null)
            return !await IsCopyAsync(context, isEachSave: location is null, ct).ConfigureAwait(false);

        // The first relay may not have started yet. A transaction, as for seeding, would block or miss a new lease.
        if (location is null && context.Database.CurrentTransaction is not null)
            return await AsRelayAsync(relay => RelayLease.ReadStateAsync(relay, ct)).ConfigureAwait(false) is null
                || await RelayLease.ReadStateAsync(context, ct).ConfigureAwait(false) is not null;
        await AsRelayAsync(async relay =>
            {
                await RelayLease.CreateAsync(relay, [], ct).ConfigureAwait(false);
                return true;
            })
            .ConfigureAwait(false);
        return await RelayLease.ReadStateAsync(context, ct).ConfigureAwait(false) is not null;
    }

    /// <summary>
    /// In MySQL, reading the lease would start the snapshot of the application's transaction, or lock the lease.
    /// </summary>
    private async Task<bool> HasRelaysSessionAsync(DbContext context, CancellationToken ct)
    {
        _relaySession ??= await AsRelayAsync(relay => ReadSessionAsync(relay, ct)).ConfigureAwait(false);
        return await ReadSessionAsync(context, ct).ConfigureAwait(false) == _relaySession;
    }

    /// <summary>
    /// A copy of the relay's database has its outbox id, and an old token. So may the snapshot of a transaction, which
    /// therefore also needs another database name.
    /// </summary>
    private async Task<bool> IsCopyAsync(DbContext context, bool isEachSave, CancellationToken ct)
    {
        _relayDatabase ??= await AsRelayAsync(relay => ReadNameAsync(relay, ct)).ConfigureAwait(false);
        var level = context.Database.CurrentTransaction?.GetDbTransaction().IsolationLevel;
        var hasSnapshot = level is not (null or IsolationLevel.ReadCommitted) || Transaction.Current is not null;
        if ((isEachSave || hasSnapshot) && NameOf(context) == _relayDatabase)
            return false;
        var before = await AsRelayAsync(relay => RelayLease.ReadStateAsync(relay, ct)).ConfigureAwait(false);
        var own = await RelayLease.ReadStateAsync(context, ct).ConfigureAwait(false);
        var after = await AsRelayAsync(relay => RelayLease.ReadStateAsync(relay, ct)).ConfigureAwait(false);
        return before == after && own?.OutboxId == before?.OutboxId && own != before;
    }

    /// <summary>The request's execution context would give the new context the request's tenant.</summary>
    private Task<T> AsRelayAsync<T>(Func<DbContext, Task<T>> work)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Run(() => _database.UseAsync(work));
    }

    private readonly record struct Location(string? ConnectionString, string Database, string? Table);
}

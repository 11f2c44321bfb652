using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>The differences between databases that this package has to know.</summary>
internal static class Providers
{
    private const int MySqlDiskFull = 1021,
        MySqlTableFull = 1114,
        MySqlLockTimeout = 1205,
        MySqlStatementTimeout = 3024;

    /// <summary>Only the driver's own exception type has this code as a number.</summary>
    private const string SqliteDiskFull = "SQLite Error 13:";

    /// <summary>A provider parses its assembly's name for each call, and every command needs the name.</summary>
    private static readonly ConditionalWeakTable<IDatabaseProvider, string> Names = [];

    internal static bool IsMySql(this DbContext context) => context.HasProvider("MySql");

    internal static bool IsSqlite(this DbContext context) => context.HasProvider("Sqlite");

    internal static bool IsSqlServer(this DbContext context) => context.HasProvider("SqlServer");

    /// <summary>True for a deadlock or a serialization failure. Not every MySQL driver sets the SQLSTATE.</summary>
    internal static bool IsConflict(DbException error) =>
        error.SqlState is "40001" or "40P01"
        || error.Data["Server Error Code"] is 1020 or 1213
        || SqlServerNumberOf(error) == "1205";

    /// <summary>
    /// True if the error does not depend on the statement. A lock can cause a timeout, which some providers do not
    /// count. Call outside any transaction and execution strategy.
    /// </summary>
    internal static bool IsTransient(this DbContext context, DbException error) =>
        error is { IsTransient: true } or { SqlState: "57014" or "70100" }
        || IsConflict(error)
        || error.Data["Server Error Code"]
            is MySqlDiskFull
                or MySqlTableFull
                or MySqlLockTimeout
                or MySqlStatementTimeout
        || SqlServerNumberOf(error) == "-2"
        || error.Message.StartsWith(SqliteDiskFull, StringComparison.Ordinal)
        || WouldRetry(context.Database.CreateExecutionStrategy(), error);

    /// <summary>True if the driver cannot send a value, and may therefore have closed its connection.</summary>
    internal static bool IsUnwritableValue(Exception error) =>
        error is ArgumentException or InvalidCastException or OverflowException or FormatException
        || (error is DbException && error.Message.Contains("max_allowed_packet", StringComparison.Ordinal));

    /// <summary>True if a query waits for the rows of open transactions.</summary>
    internal static async Task<bool> HasLockingReadsAsync(this DbContext context, CancellationToken ct) =>
        context.IsSqlServer()
        && await context
            .Database.SqlQueryRaw<bool>(
                "SELECT is_read_committed_snapshot_on AS [Value] FROM sys.databases WHERE name = DB_NAME()"
            )
            .ToListAsync(ct)
            .ConfigureAwait(false)
            is [false];

    private static bool HasProvider(this DbContext context, string name) =>
        Names
            .GetValue(context.GetService<IDatabaseProvider>(), static provider => provider.Name)
            .Contains(name, StringComparison.OrdinalIgnoreCase);

    private static string? SqlServerNumberOf(DbException error) => error.Data["HelpLink.EvtID"] as string;

    /// <summary>
    /// A strategy has no public test. One that retries first asks whether the operation has succeeded after all, and
    /// one that does not wraps the error in the advice to enable retries.
    /// </summary>
    private static bool WouldRetry(IExecutionStrategy strategy, DbException error)
    {
        try
        {
            return strategy.Execute(error, Throw, verifySucceeded: static (_, _) =>
                new(successful: true, result: true)
            );
        }
        catch (Exception e) when (e == error || e is InvalidOperationException or RetryLimitExceededException)
        {
            return e.InnerException == error;
        }

        static bool Throw(DbContext context, DbException error)
        {
            ExceptionDispatchInfo.Throw(error);
            return false;
        }
    }
}

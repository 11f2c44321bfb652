using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>
/// Keeps a context from opening a second connection during an attempt. EF Core replaces a broken connection and forgets
/// its transaction, so the handler's next statement would commit without the mark. Thread-safe.
/// </summary>
internal sealed class ReconnectGuard : DbConnectionInterceptor
{
    private readonly ConditionalWeakTable<DbContext, object?> _guarded = [];

    internal static ReconnectGuard Instance { get; } = new();

    public override InterceptionResult ConnectionOpening(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) =>
        eventData.Context is { } context && _guarded.TryGetValue(context, out _)
            ? throw new InvalidOperationException("The inbox's transaction has lost its database connection.")
            : result;

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(ConnectionOpening(connection, eventData, result));

    internal void Begin(DbContext context) => _guarded.AddOrUpdate(context, null);

    internal void End(DbContext context) => _guarded.Remove(context);
}

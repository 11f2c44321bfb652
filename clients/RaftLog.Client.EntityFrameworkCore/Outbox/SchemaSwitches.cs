using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Notes the contexts whose statements choose a schema or a database, as for a tenant. Their connection strings no
/// longer show which outbox table they write to. Thread-safe.
/// </summary>
internal sealed partial class SchemaSwitches : DbCommandInterceptor
{
    private readonly ConditionalWeakTable<DbContext, object?> _contexts = [];

    internal static SchemaSwitches Instance { get; } = new();

    public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (
            eventData is { CommandSource: not CommandSource.SaveChanges, Context: { } context }
            && Switch().IsMatch(result.CommandText)
        )
            _contexts.TryAdd(context, null);
        return result;
    }

    /// <summary>True if such a statement or an interceptor may have redirected the context's connection.</summary>
    internal static bool MayRedirect(DbContext context) =>
        Instance._contexts.TryGetValue(context, out _)
        || Interceptors.OfApplication(context).Any(static each => each is IDbConnectionInterceptor);

    [GeneratedRegex(@"search_path|(^|;)\s*(USE|SET\s+((LOCAL|SESSION)\s+)?(SCHEMA|ROLE))\s", RegexOptions.IgnoreCase)]
    private static partial Regex Switch();
}

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The id of the cluster to which the outbox publishes. It is the owner of a second row in the lease's table, which
/// release 0.4 ignores.
/// </summary>
internal static class StoredCluster
{
    private const int RowId = 2;

    /// <summary>Returns the reason that this instance must not publish; null if there is none.</summary>
    internal static async Task<string?> FindConflictAsync(
        DbContext context,
        string? clusterId,
        OutboxOptions options,
        CancellationToken ct
    ) =>
        clusterId is not null
        && !options.AllowsClusterChange
        && await ReadAsync(context, ct).ConfigureAwait(false) is { } stored
        && stored != clusterId
            ? $"The outbox publishes to cluster {stored}, but this instance has the address of cluster {clusterId}. Correct BootstrapServers. To move the outbox, set {nameof(options.AllowsClusterChange)}, or delete row {RowId} of {RelayLease.Name}."
            : null;

    /// <summary>Stores the cluster of the relay that has the lease.</summary>
    /// <exception cref="InvalidOperationException">The outbox belongs to another cluster.</exception>
    internal static async Task ClaimAsync(
        DbContext context,
        string? clusterId,
        OutboxOptions options,
        CancellationToken ct
    )
    {
        if (clusterId is null || await ReadAsync(context, ct).ConfigureAwait(false) == clusterId)
            return;
        if (await FindConflictAsync(context, clusterId, options, ct).ConfigureAwait(false) is { } conflict)
            throw new InvalidOperationException(conflict);
        await RelayLease.RowOf(context, RowId).ExecuteDeleteAsync(ct).ConfigureAwait(false);
        var row = RelayLease.NewRow(RowId, []);
        row[RelayLease.Owner] = clusterId;
        await new TableSql(context, RelayLease.Name).InsertAsync([row], ct).ConfigureAwait(false);
    }

    internal static async Task<string?> ReadAsync(DbContext context, CancellationToken ct) =>
        (
            await RelayLease.RowOf(context, RowId).AsNoTracking().SingleOrDefaultAsync(ct).ConfigureAwait(false)
        )?.GetValueOrDefault(RelayLease.Owner) as string;
}

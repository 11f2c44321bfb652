using System.Data.Common;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using static Microsoft.EntityFrameworkCore.EF;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The row that elects the relay, and records what it has published (ADR 0045). Every write replaces the row's
/// token, and succeeds only if the token is still the one that the writer last saw. A lease expires when an observer
/// has seen no new token for the timeout, so no clocks are compared. Not thread-safe.
/// </summary>
/// <param name="owner">Names this relay.</param>
/// <param name="timeout">See <see cref="OutboxOptions.LeaseTimeout"/>.</param>
/// <param name="time">The monotonic clock.</param>
internal sealed class RelayLease(string owner, TimeSpan timeout, TimeProvider time)
{
    internal const string Name = "RaftLogOutboxLease";
    internal const string Owner = "Owner";
    internal const int OwnerLengthMax = 200;

    private const string Id = "Id";
    private const string OutboxId = "OutboxId";
    private const string Token = "Token";
    private const string Published = "Published";
    private const int GuidBytes = 16;

    private Guid _token;
    private long _tokenSeenAt;

    /// <summary>The id that all relays of this database share.</summary>
    internal Guid Outbox { get; private set; }

    /// <summary>
    /// The records that count as published, although their rows may still exist. Stored by the next write.
    /// </summary>
    internal List<Guid> PublishedIds { get; set; } = [];

    /// <summary>True if another relay has the lease, and this one has never seen it renewed or released.</summary>
    internal bool MayBeAbandoned { get; private set; }

    private TimeSpan UntilRenewal => (timeout / 3) - time.GetElapsedTime(_tokenSeenAt);

    internal static void Define(EntityTypeBuilder<Row> table)
    {
        table.IndexerProperty<int>(Id).ValueGeneratedNever();
        table.IndexerProperty<Guid>(OutboxId);
        table.IndexerProperty<string>(Owner).HasMaxLength(OwnerLengthMax).IsRequired(false);
        table.IndexerProperty<Guid>(Token);
        table.IndexerProperty<byte[]>(Published).IsRequired();
        table.HasKey(Id);
    }

    /// <summary>Takes the lease if it is free, expired, or this relay's.</summary>
    internal async Task<bool> TryAcquireAsync(DbContext context, CancellationToken ct)
    {
        var row = await RowOf(context).AsNoTracking().SingleOrDefaultAsync(ct).ConfigureAwait(false);
        if (row is null)
        {
            // A test's cleanup may have deleted the row while a batch was being published.
            await CreateAsync(context, PublishedIds, ct).ConfigureAwait(false);
            return await TryAcquireAsync(context, ct).ConfigureAwait(false);
        }

        // If nobody has written since, this relay may know ids that it has failed to store.
        if ((Guid)row[Token] != _token)
        {
            (MayBeAbandoned, _token, _tokenSeenAt) = (_token == Guid.Empty, (Guid)row[Token], time.GetTimestamp());
            PublishedIds = [.. ((byte[])row[Published]).Chunk(GuidBytes).Select(static bytes => new Guid(bytes))];
        }

        if (
            row.GetValueOrDefault(Owner) is string other
            && other != owner
            && time.GetElapsedTime(_tokenSeenAt) < timeout
        )
            return false;
        (Outbox, MayBeAbandoned) = ((Guid)row[OutboxId], false);
        return await TryWriteAsync(context, owner, ct).ConfigureAwait(false);
    }

    /// <summary>Proves that this relay still has the lease, and stores <see cref="PublishedIds"/>.</summary>
    /// <exception cref="LeaseLostException">Another relay has taken the lease.</exception>
    internal async Task RenewAsync(DbContext context, CancellationToken ct)
    {
        if (!await TryWriteAsync(context, owner, ct).ConfigureAwait(false))
            throw new LeaseLostException();
    }

    /// <summary>Renews the lease as often as needed, until the work is complete.</summary>
    /// <inheritdoc cref="RenewAsync" path="/exception"/>
    internal async Task KeepDuringAsync(DbContext context, Task work, CancellationToken ct)
    {
        do
        {
            if (UntilRenewal <= TimeSpan.Zero)
                await RenewAsync(context, ct).ConfigureAwait(false);
            var limit = TimeSpan.FromMilliseconds(Math.Max(1, UntilRenewal.TotalMilliseconds));
            await work.WaitAsync(limit, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        } while (!work.IsCompleted);
        await work.ConfigureAwait(false);
    }

    /// <summary>Lets another relay take over at once.</summary>
    internal Task ReleaseAsync(DbContext context, CancellationToken ct) => TryWriteAsync(context, newOwner: null, ct);

    internal static IQueryable<Row> RowOf(DbContext context, int id = 1) =>
        context.Set<Row>(Name).IgnoreQueryFilters().Where(row => Property<int>(row, Id) == id);

    internal static Row NewRow(int id, List<Guid> published) =>
        new()
        {
            [Id] = id,
            [OutboxId] = Guid.NewGuid(),
            [Token] = Guid.NewGuid(),
            [Published] = Encode(published),
        };

    /// <summary>Returns null if no relay has used this table.</summary>
    internal static Task<LeaseState?> ReadStateAsync(DbContext context, CancellationToken ct) =>
        RowOf(context)
            .Select(static row => new LeaseState(Property<Guid>(row, OutboxId), Property<Guid>(row, Token)))
            .SingleOrDefaultAsync(ct);

    /// <summary>Inserts the row, unless it exists.</summary>
    internal static async Task CreateAsync(DbContext context, List<Guid> published, CancellationToken ct)
    {
        try
        {
            await new TableSql(context, Name).InsertAsync([NewRow(1, published)], ct).ConfigureAwait(false);
        }
        catch (DbException)
        {
            // Another relay may have been first.
            if (!await RowOf(context).AnyAsync(ct).ConfigureAwait(false))
                throw;
        }
    }

    private static byte[] Encode(List<Guid> ids)
    {
        var bytes = new byte[ids.Count * GuidBytes];
        for (var i = 0; i < ids.Count; i++)
            ids[i].TryWriteBytes(bytes.AsSpan(i * GuidBytes));
        return bytes;
    }

    private async Task<bool> TryWriteAsync(DbContext context, string? newOwner, CancellationToken ct)
    {
        var (old, next, published) = (_token, Guid.NewGuid(), Encode(PublishedIds));
        var written = await RowOf(context)
            .Where(row => Property<Guid>(row, Token) == old)
            .ExecuteUpdateAsync(
                set =>
                    set.SetProperty(static row => Property<Guid>(row, Token), next)
                        .SetProperty(static row => Property<string?>(row, Owner), newOwner)
                        .SetProperty(static row => Property<byte[]>(row, Published), published),
                ct
            )
            .ConfigureAwait(false);

        // With NOCOUNT, SQL Server reports -1.
        if (written < 0)
            written = await RowOf(context)
                .CountAsync(row => Property<Guid>(row, Token) == next, ct)
                .ConfigureAwait(false);
        if (written == 0)
            return false;
        (_token, _tokenSeenAt) = (next, time.GetTimestamp());
        return true;
    }
}

internal sealed record LeaseState(Guid OutboxId, Guid Token);

/// <summary>Another relay has taken the lease. Blast radius: this relay's current term.</summary>
internal sealed class LeaseLostException() : Exception("Another relay has taken the lease.");

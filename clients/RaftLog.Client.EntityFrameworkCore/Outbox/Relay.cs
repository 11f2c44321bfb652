using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Competes for the lease, and runs a <see cref="RelayTerm"/> while it has it. Any failure ends the term.
/// </summary>
/// <param name="database">The outbox's database.</param>
/// <param name="client">The cluster.</param>
/// <param name="options">The outbox's options.</param>
/// <param name="commits">Signals the commits of this process.</param>
internal sealed class Relay(Database database, RaftLogClient client, OutboxOptions options, AsyncSignal commits)
{
    /// <summary>The time for the last records at shutdown. The next relay publishes the rest.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A batch that is cancelled can be published twice, so a shutdown waits longer for a running one.
    /// </summary>
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollIntervalMin = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    private readonly TransactionSizer _sizer = new(OutboxSender.TransactionTimeout);
    private Backoff? _backoff;
    private long _stepStartedAt;

    private TimeProvider Time => client.Options.TimeProvider;

    /// <summary>Runs until cancelled. Does not throw.</summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        var machine = Environment.MachineName[
            ..Math.Min(Environment.MachineName.Length, RelayLease.OwnerLengthMax / 2)
        ];
        var lease = new RelayLease($"{machine}/{Environment.ProcessId}/{Guid.NewGuid():N}", options.LeaseTimeout, Time);
        using var abort = new CancellationTokenSource(Timeout.InfiniteTimeSpan, Time);
        using var registration = stopping.Register(() => abort.CancelAfter(AbortTimeout));
        do
        {
            var pause = options.LeaseTimeout / 10;
            _stepStartedAt = Time.GetTimestamp();
            try
            {
                await database
                    .UseAsync(context => TryLeadAsync(context, lease, stopping, abort.Token))
                    .ConfigureAwait(false);
            }
            catch (LeaseLostException)
            {
                DatabaseLog.RelayReplaced(database.Log, database.Name);
            }
            catch (Exception e)
            {
                // Error boundary: the next term starts from the table.
                if (stopping.IsCancellationRequested)
                    return;
                _sizer.OnFailed();

                // Other instances may reach the cluster, and get their turn after a slow failure or several quick ones.
                var longest = options.LeaseTimeout / 2;
                pause =
                    Time.GetElapsedTime(_stepStartedAt) > longest
                        ? longest
                        : (_backoff ??= new(client.Options.RetryBackoff, longest)).Next();
                DatabaseLog.RelayFailed(database.Log, e, database.Name, pause);
            }

            await Task.Delay(pause, Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        } while (!stopping.IsCancellationRequested || await AwaitsLeaseAsync(lease, abort.Token).ConfigureAwait(false));
    }

    /// <summary>
    /// Keeps a stopping host from leaving records behind the lease of a crashed relay. Otherwise a job that runs for
    /// less than the lease's timeout would never publish again.
    /// </summary>
    private async Task<bool> AwaitsLeaseAsync(RelayLease lease, CancellationToken ct)
    {
        if (!lease.MayBeAbandoned)
            return false;
        var oldest = database.UseAsync(context => new OutboxTable(context).ReadOldestAsync(ct));
        await ((Task)oldest).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!oldest.IsCompletedSuccessfully || await oldest.ConfigureAwait(false) is null)
            return false;
        await Task.Delay(options.PollInterval, Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !ct.IsCancellationRequested;
    }

    private async Task TryLeadAsync(
        DbContext context,
        RelayLease lease,
        CancellationToken stopping,
        CancellationToken ct
    )
    {
        var (connectionString, checkedAt) = (context.Database.GetConnectionString(), Time.GetTimestamp());
        if (!await lease.TryAcquireAsync(context, ct).ConfigureAwait(false))
            return;
        var sender = new OutboxSender(client, options.TransactionalIdOf(lease.Outbox), options.Compression, _sizer);
        try
        {
            if (!await TryConnectAsync(context, lease, stopping, ct).ConfigureAwait(false))
                return;
            var clusterId = client.ClusterId;
            await StoredCluster.ClaimAsync(context, clusterId, options, ct).ConfigureAwait(false);
            var term = new RelayTerm(context, lease, sender, database, options, Time);
            await term.BeginAsync(ct).ConfigureAwait(false);
            Backoff? idle = null;
            long? drainsSince = null;
            while (client.ClusterId == clusterId)
            {
                if (drainsSince is { } since && Time.GetElapsedTime(since) >= DrainTimeout)
                {
                    DatabaseLog.RecordsLeft(database.Log, database.Name);
                    return;
                }

                var (commit, isLast) = (commits.Next, stopping.IsCancellationRequested);
                _stepStartedAt = Time.GetTimestamp();
                drainsSince ??= isLast ? _stepStartedAt : null;
                var hasWorked = await term.StepAsync(ct).ConfigureAwait(false);
                _backoff = null;
                if (hasWorked)
                {
                    idle = null;
                    continue;
                }

                if (isLast)
                    return;

                // The relay follows the application to another database, once this one is drained.
                if (Time.GetElapsedTime(checkedAt) > options.LeaseTimeout)
                {
                    var current = database.UseAsync(static next =>
                        Task.FromResult(next.Database.GetConnectionString())
                    );
                    if (await current.ConfigureAwait(false) != connectionString)
                        return;
                    checkedAt = Time.GetTimestamp();
                }

                var wait = WaitAsync(commit, (idle ??= new(PollIntervalMin, options.PollInterval)).Next(), stopping);
                await lease.KeepDuringAsync(context, wait, ct).ConfigureAwait(false);
            }
        }
        finally
        {
            using var limit = new CancellationTokenSource(ReleaseTimeout, Time);
            await lease.ReleaseAsync(context, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await sender.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns false if the host stops while there is nothing to publish.</summary>
    private async Task<bool> TryConnectAsync(
        DbContext context,
        RelayLease lease,
        CancellationToken stopping,
        CancellationToken ct
    )
    {
        var connecting = client.ConnectAsync(ct);
        await lease
            .KeepDuringAsync(context, WaitAsync(connecting, Timeout.InfiniteTimeSpan, stopping), ct)
            .ConfigureAwait(false);
        if (
            stopping.IsCancellationRequested
            && await new OutboxTable(context).ReadOldestAsync(ct).ConfigureAwait(false) is null
        )
            return false;
        await lease.KeepDuringAsync(context, connecting, ct).ConfigureAwait(false);
        return true;
    }

    private async Task WaitAsync(Task task, TimeSpan limit, CancellationToken stopping) =>
        await task.WaitAsync(limit, Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}

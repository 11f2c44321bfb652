using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Telemetry;
using RaftLog.Protocol;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Reports the age of the oldest unsent record. It reads the table itself, so it also works where no relay runs, or
/// while the relay is stuck. Thread-safe.
/// </summary>
internal sealed class OutboxMonitor(Database database, RaftLogClient client, OutboxOptions options) : IHealthCheck
{
    private const string Empty = "The outbox is empty.";

    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    /// <summary>The last age in seconds, for each running monitor that could read its table.</summary>
    private static readonly ConcurrentDictionary<OutboxMonitor, Measurement<double>> Samples = [];

    private static readonly ObservableGauge<double> Age = Instruments.Meter.CreateObservableGauge(
        "raftlog.client.outbox.oldest_record.age",
        static () => Samples.Values,
        "s",
        "Age of the oldest record that the outbox has not published; 0 if it is empty."
    );

    private TimeProvider Time => client.Options.TimeProvider;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) => database.UseAsync(db => CheckAsync(db, cancellationToken));

    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    internal static OutboxMonitor Of<TContext>(IServiceProvider services) =>
        services.GetKeyedService<OutboxMonitor>(typeof(TContext))
        ?? throw new InvalidOperationException($"There is no outbox. Call AddOutbox<{typeof(TContext).Name}>.");

    internal static KeyValuePair<string, object?> TagOf(Database database) => new("raftlog.db.context", database.Name);

    /// <summary>Samples the age while the metric has a listener. Runs until cancelled, and does not throw.</summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var sampling = Age.Enabled ? database.UseAsync(db => SampleAsync(new(db), stopping)) : Task.CompletedTask;
            await sampling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The relay logs an outage. An old value would hide it.
            if (!sampling.IsCompletedSuccessfully)
                Samples.TryRemove(this, out _);
            await Task.Delay(SampleInterval, Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Samples.TryRemove(this, out _);
    }

    /// <summary>Waits in real time, because the test's clock may stand still.</summary>
    internal async Task WaitAsync(TimeSpan timeout, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(timeout);
        try
        {
            await database.UseAsync(db => WaitAsync(db, limit.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            var health = await database.UseAsync(db => CheckAsync(db, ct)).ConfigureAwait(false);
            var reason =
                health.Description == Empty
                    ? "The cluster has not confirmed its last transaction."
                    : health.Description;
            throw new TimeoutException($"The outbox of {database.Name} is not published after {timeout}. {reason}");
        }
    }

    private async Task WaitAsync(DbContext db, CancellationToken ct)
    {
        var table = new OutboxTable(db);
        var last = await table.ReadBoundAsync(isHighest: true, ct).ConfigureAwait(false);
        while (await table.ReadBoundAsync(isHighest: false, ct).ConfigureAwait(false) <= last)
            await Task.Delay(WaitInterval, ct).ConfigureAwait(false);
        if (await RelayLease.ReadStateAsync(db, ct).ConfigureAwait(false) is not { OutboxId: var outbox })
            return;

        // A commit returns before the brokers have written its markers.
        while (await IsCommittingAsync(options.TransactionalIdOf(outbox), ct).ConfigureAwait(false))
            await Task.Delay(WaitInterval, ct).ConfigureAwait(false);
    }

    private async Task<bool> IsCommittingAsync(string transactionalId, CancellationToken ct)
    {
        try
        {
            return await client.Admin.DescribeTransactionAsync(transactionalId, ct).ConfigureAwait(false)
                is { State: "PrepareCommit" };
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.TransactionalIdNotFound)
        {
            return false;
        }
    }

    private async Task<TimeSpan?> SampleAsync(OutboxTable table, CancellationToken ct)
    {
        TimeSpan? age = await table.ReadOldestAsync(ct).ConfigureAwait(false) is { } createdAtMs
            ? TimeSpan.FromMilliseconds(Math.Max(0, Time.GetUtcNow().ToUnixTimeMilliseconds() - createdAtMs))
            : null;
        Samples[this] = new(age?.TotalSeconds ?? 0, TagOf(database));
        return age;
    }

    /// <summary>The application can still accept work, so a backlog only degrades it.</summary>
    private async Task<HealthCheckResult> CheckAsync(DbContext db, CancellationToken ct)
    {
        if (
            await StoredCluster.FindConflictAsync(db, client.ClusterId, options, ct).ConfigureAwait(false) is
            { } conflict
        )
            return HealthCheckResult.Degraded(conflict);
        var table = new OutboxTable(db);
        if (await SampleAsync(table, ct).ConfigureAwait(false) is not { } age)
            return HealthCheckResult.Healthy(Empty);
        var waiting = $"The oldest unsent record was added {(long)age.TotalSeconds} s ago.";
        if (await table.FindRejectedAsync(ct).ConfigureAwait(false) is { } record)
            return HealthCheckResult.Degraded(
                $"Record {record.Id} for topic {record.Topic} is rejected, and holds back its key: {record.Error} Fix that, or delete its row in {OutboxTable.Name}. {waiting}"
            );
        return age < options.DegradedAfter
            ? HealthCheckResult.Healthy(waiting)
            : HealthCheckResult.Degraded($"{waiting} See the log of the relay, which {RelayLease.Name} names.");
    }
}

using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Reports the age of the oldest unsent record. It reads the table itself, so it also works where no relay runs, or
/// while the relay is stuck. Thread-safe.
/// </summary>
internal sealed class OutboxMonitor(Database database, OutboxOptions options, TimeProvider time) : IHealthCheck
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    /// <summary>The last age in seconds, for each running monitor that could read its table.</summary>
    private static readonly ConcurrentDictionary<OutboxMonitor, Measurement<double>> Samples = [];

    private static readonly ObservableGauge<double> Age = Instruments.Meter.CreateObservableGauge(
        "raftlog.client.outbox.oldest_record.age",
        static () => Samples.Values,
        "s",
        "Age of the oldest record that the outbox has not published; 0 if it is empty."
    );

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var result = default(HealthCheckResult);
        await database
            .UseAsync(async db => result = await CheckAsync(new(db), cancellationToken).ConfigureAwait(false))
            .ConfigureAwait(false);
        return result;
    }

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
            await Task.Delay(SampleInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Samples.TryRemove(this, out _);
    }

    private async Task<TimeSpan?> SampleAsync(OutboxTable table, CancellationToken ct)
    {
        TimeSpan? age = await table.ReadOldestAsync(ct).ConfigureAwait(false) is { } createdAtMs
            ? TimeSpan.FromMilliseconds(Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - createdAtMs))
            : null;
        Samples[this] = new(age?.TotalSeconds ?? 0, TagOf(database));
        return age;
    }

    /// <summary>The application can still accept work, so a backlog only degrades it.</summary>
    private async Task<HealthCheckResult> CheckAsync(OutboxTable table, CancellationToken ct)
    {
        if (await SampleAsync(table, ct).ConfigureAwait(false) is not { } age)
            return HealthCheckResult.Healthy("The outbox is empty.");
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

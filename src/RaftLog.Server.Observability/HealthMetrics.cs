using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The cluster's problems at one time.</summary>
/// <param name="Problems">The code of each finding, and whether it is an error or a warning.</param>
/// <param name="OfflinePartitions">The number of partitions without a leader.</param>
internal sealed record HealthSample(IReadOnlyList<(string Code, bool IsError)> Problems, int OfflinePartitions)
{
    internal static HealthSample None { get; } = new([], 0);
}

/// <summary>
/// Exports the findings of <c>raftlog cluster health</c>. A series exists only while its problem does.
/// </summary>
internal sealed class HealthMetrics
{
    /// <summary>
    /// A sample waits seconds for a hung broker. The scrape must not, so it then exports the previous sample.
    /// </summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ExpiringGaugeSeries _problems;
    private readonly Gauge _offline;
    private Func<Task<HealthSample>>? _source;
    private Task _sampling = Task.CompletedTask;

    internal HealthMetrics(MetricFactory factory, CollectorRegistry registry)
    {
        _problems = new(
            factory.CreateGauge(
                "raftlog_cluster_problems",
                "Findings of raftlog cluster health, by code and severity (error or warning). Exported by the controller, or by every broker while there is none. Should be absent.",
                "problem",
                "severity"
            )
        );
        _offline = factory.CreateGauge(
            "raftlog_cluster_offline_partitions",
            "Partitions of the whole cluster that have no leader. Exported like raftlog_cluster_problems. Should be absent.",
            new GaugeConfiguration { SuppressInitialValue = true }
        );
        registry.BeforeScrape(CollectAsync);
    }

    internal void ReadFrom(Func<Task<HealthSample>> source)
    {
        lock (_gate)
            _source = source;
    }

    private async Task CollectAsync(CancellationToken cancellationToken)
    {
        Task sampling;
        lock (_gate)
        {
            if (_source is { } source && _sampling.IsCompleted)
                _sampling = Task.Run(async () => Publish(await source()), CancellationToken.None);
            sampling = _sampling;
        }

        await sampling.WaitAsync(WaitMax, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Publish(HealthSample sample)
    {
        _problems.Begin();
        foreach (var ((code, isError), count) in sample.Problems.CountBy(static problem => problem))
            _problems.Set(count, code, isError ? "error" : "warning");
        _problems.End();
        if (sample.OfflinePartitions > 0)
            _offline.Set(sample.OfflinePartitions);
        else
            _offline.Unpublish();
    }
}

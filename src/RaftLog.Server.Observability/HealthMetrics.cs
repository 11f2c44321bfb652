using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The cluster's problems at one time.</summary>
/// <param name="Problems">The code of each finding, and whether it is an error or a warning.</param>
/// <param name="OfflinePartitions">The number of partitions without a leader.</param>
internal sealed record HealthSample(IReadOnlyList<(string Code, bool IsError)> Problems, int OfflinePartitions)
{
    internal static HealthSample None { get; } = new([], 0);

    /// <summary>False on a broker without a controller, which may be the only one that is cut off.</summary>
    internal bool IsConfirmed { get; init; } = true;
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

    /// <summary>The previous sample is no longer exported once the next has taken this long.</summary>
    private static readonly TimeSpan SampleTimeMax = TimeSpan.FromSeconds(30);

    private readonly ScrapeGaps _gaps;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly ExpiringGaugeSeries _problems;
    private readonly Gauge _offline;
    private Func<Task<HealthSample>>? _source;
    private Task _sampling = Task.CompletedTask;
    private long _startedAt;

    internal HealthMetrics(MetricFactory factory, CollectorRegistry registry, ScrapeGaps gaps, TimeProvider time)
    {
        (_gaps, _time) = (gaps, time);
        _problems = new(
            factory.CreateGauge(
                "raftlog_cluster_problems",
                "Findings of raftlog cluster health, by code and severity (error or warning). Exported by the controller. A broker without a controller exports its own view, with the severity unconfirmed. Should be absent.",
                "problem",
                "severity"
            )
        );
        _offline = factory.CreateGauge(
            "raftlog_cluster_offline_partitions",
            "Partitions of the whole cluster that have no leader. Exported by the controller. Should be absent.",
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
                (_startedAt, _sampling) = (
                    _time.GetTimestamp(),
                    Task.Run(() => SampleAsync(source), CancellationToken.None)
                );
            else if (!_sampling.IsCompleted && _time.GetElapsedTime(_startedAt) > SampleTimeMax)
                Publish(null);
            sampling = _sampling;
        }

        await sampling.WaitAsync(WaitMax, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SampleAsync(Func<Task<HealthSample>> source)
    {
        HealthSample? sample = null;
        try
        {
            sample = await source();
        }
        finally
        {
            lock (_gate)
                Publish(sample);
        }
    }

    private void Publish(HealthSample? sample)
    {
        _gaps.SetFailed("health", sample is null);
        sample ??= HealthSample.None;
        _problems.Begin();
        var labels = sample.Problems.Select(problem =>
            (
                problem.Code,
                Severity: !sample.IsConfirmed ? "unconfirmed"
                : problem.IsError ? "error"
                : "warning"
            )
        );
        foreach (var ((code, severity), count) in labels.CountBy(static each => each))
            _problems.Set(count, code, severity);
        _problems.End();
        if (sample is { IsConfirmed: true, OfflinePartitions: > 0 })
            _offline.Set(sample.OfflinePartitions);
        else
            _offline.Unpublish();
    }
}

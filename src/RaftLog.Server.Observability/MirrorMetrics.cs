using System.Text.Json;
using Prometheus;
using RaftLog.Admin.Models;

namespace RaftLog.Server.Observability;

/// <summary>One broker's view of the mirrors. Each item has the name of its source.</summary>
/// <param name="Partitions">The partitions that the broker leads.</param>
/// <param name="Problems">The problems that it has found as the controller.</param>
internal sealed record MirrorSample(
    List<(string Source, MirrorPartition Partition)> Partitions,
    List<(string Source, MirrorProblem Problem)> Problems
)
{
    /// <summary>On the controller, the time in ms since each running mirror's last complete checkpoint.</summary>
    internal List<(string Source, double AgeMs)> CheckpointAges { get; init; } = [];

    /// <summary>The errors of the partitions, and those that the controller has found.</summary>
    internal IEnumerable<(string Source, MirrorProblem Problem)> Errors =>
        (
            from each in Partitions
            let problem = each.Partition.Problem
            where problem is not null
            select (each.Source, Problem: problem)
        )
            .Concat(Problems)
            .Where(static each => each.Problem.Severity == Severity.Error);
}

/// <summary>The metrics of mirrors, sampled at scrape time.</summary>
internal sealed class MirrorMetrics
{
    private readonly ExpiringGaugeSeries _partitions;
    private readonly ExpiringGaugeSeries _lag;
    private readonly ExpiringGaugeSeries _lagSeconds;
    private readonly ExpiringGaugeSeries _problems;
    private readonly ExpiringGaugeSeries _checkpointAge;
    private readonly Lock _gate = new();
    private volatile Func<MirrorSample>? _source;

    internal MirrorMetrics(MetricFactory factory, CollectorRegistry registry)
    {
        _partitions = new(
            factory.CreateGauge(
                "raftlog_mirror_partitions",
                "Mirrored partitions that this broker leads, by state.",
                "source",
                "topic",
                "state"
            )
        );
        _lag = new(
            factory.CreateGauge(
                "raftlog_mirror_lag",
                "Offsets that the source has and this broker's partitions lack. Absent while unknown.",
                "source",
                "topic"
            )
        );
        _lagSeconds = new(
            factory.CreateGauge(
                "raftlog_mirror_lag_seconds",
                "Time since all of this broker's partitions of a topic were known to be complete.",
                "source",
                "topic"
            )
        );
        _problems = new(
            factory.CreateGauge(
                "raftlog_mirror_errors",
                "Partitions, topics and groups of a mirror that have an error, by its code.",
                "source",
                "code"
            )
        );
        _checkpointAge = new(
            factory.CreateGauge(
                "raftlog_mirror_checkpoint_age_seconds",
                "On the controller, the time since a mirror's last complete checkpoint. +Inf if none is known.",
                "source"
            )
        );
        registry.BeforeScrape(Collect);
    }

    internal void ReadFrom(Func<MirrorSample> source) => _source = source;

    private void Collect()
    {
        lock (_gate)
        {
            var sample = _source?.Invoke() ?? new([], []);
            ExpiringGaugeSeries[] all = [_partitions, _lag, _lagSeconds, _problems, _checkpointAge];
            Array.ForEach(all, static series => series.Begin());
            foreach (
                var topic in sample.Partitions.GroupBy(
                    static each => (each.Source, each.Partition.Topic),
                    static each => each.Partition
                )
            )
                Set(topic.Key.Source, topic.Key.Topic, [.. topic]);
            foreach (var (source, ageMs) in sample.CheckpointAges)
                _checkpointAge.Set(ageMs / 1000.0, source);
            var errors = sample.Errors.GroupBy(
                static each => (each.Source, each.Problem.Code),
                static each => each.Problem
            );
            foreach (var same in errors)
                _problems.Set(
                    same.Sum(static each => Math.Max(1, each.Resources.Count)),
                    same.Key.Source,
                    same.Key.Code
                );
            Array.ForEach(all, static series => series.End());
        }
    }

    private void Set(string source, string topic, List<MirrorPartition> partitions)
    {
        foreach (var (state, count) in partitions.CountBy(static each => each.State))
            _partitions.Set(count, source, topic, JsonNamingPolicy.CamelCase.ConvertName(state.ToString()));
        if (partitions.TrueForAll(static each => each.Lag is not null))
            _lag.Set(partitions.Sum(static each => each.Lag.GetValueOrDefault()), source, topic);
        if (partitions.Max(static each => each.LagMs) is { } lagMs)
            _lagSeconds.Set(lagMs / 1000.0, source, topic);
    }
}

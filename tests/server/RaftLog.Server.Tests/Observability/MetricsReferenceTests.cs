using System.Collections;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Prometheus;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Storage.Objects;
using static RaftLog.Server.Tests.Configuration.ConfigurationReferenceTests;

namespace RaftLog.Server.Tests.Observability;

/// <summary>
/// Generates the table of docs/reference/metrics.md from the registry. RAFTLOG_REWRITE=1 updates the page.
/// </summary>
public partial class MetricsReferenceTests
{
    private const string TableHead = "| Metric | Type | Labels | Description |\n|---|---|---|---|\n";

    [Fact]
    public void Reference_matches_the_registry()
    {
        var path = Path.Combine(Repository.Root, "docs", "reference", "metrics.md");
        var rows = Collectors()
            .Select(static c =>
                $"| `{c.Name}` | {c.GetType().Name} | {string.Join(", ", c.LabelNames)} | {c.Help} |\n"
            );
        var expected = File.ReadAllText(path).Split(TableHead)[0] + TableHead + string.Concat(rows);

        Rewrite(path, expected);

        Assert.Equal(expected, File.ReadAllText(path));
    }

    [Fact]
    public void Reference_includes_the_metrics_that_are_registered_on_demand()
    {
        var declared = Directory
            .GetFiles(
                Path.Combine(Repository.Root, "src", "RaftLog.Server.Observability"),
                "*.cs",
                SearchOption.AllDirectories
            )
            .SelectMany(static file => MetricName().Matches(File.ReadAllText(file)))
            .Select(static match => match.Groups[1].Value)
            .ToList();

        Assert.NotEmpty(declared);
        Assert.Empty(declared.Except(Collectors().Select(static c => c.Name)));
    }

    private static IEnumerable<Collector> Collectors()
    {
        var metrics = new BrokerMetrics(
            new MetricsOptions(),
            new MetricNames(new Dictionary<short, string>(), static _ => "")
        );
        using var remote = new RemoteStorage(
            new MemoryObjectStore(),
            new(),
            default,
            TimeProvider.System,
            NullLogger.Instance
        );
        metrics.Tiering.Watch(remote, static () => []);
        metrics.Resources.SetMemoryBudget(1);
        metrics.Resources.WatchOutOfFiles(static () => 0);
        metrics.Resources.WatchDiskReserve(static () => 0);
        metrics.Resources.WatchWal(static () => 0);
        return ValuesOf(metrics.Registry, "_families")
            .SelectMany(static family => ValuesOf(family, "_collectors"))
            .Cast<Collector>()
            .Where(static c => c.Name.StartsWith("raftlog_", StringComparison.Ordinal))
            .OrderBy(static c => c.Name, StringComparer.Ordinal);
    }

    /// <summary>
    /// prometheus-net cannot list its collectors, and a scrape lacks the label names of a metric without samples.
    /// </summary>
    private static IEnumerable<object> ValuesOf(object owner, string field)
    {
        var value = owner.GetType().GetField(field, BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(owner);
        return Assert.IsType<IDictionary>(value, exactMatch: false).Values.Cast<object>();
    }

    [GeneratedRegex("\"(raftlog_[a-z_]+)\"")]
    private static partial Regex MetricName();
}

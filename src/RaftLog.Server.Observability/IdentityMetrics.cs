using System.Globalization;
using System.Runtime.InteropServices;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The build, broker and cluster identity.</summary>
public sealed class IdentityMetrics
{
    private readonly Gauge _brokerInfo;

    internal IdentityMetrics(MetricFactory factory, CollectorRegistry registry, TimeProvider time)
    {
        factory
            .CreateGauge(
                "raftlog_build_info",
                "Always 1. The labels identify the RaftLog build and the .NET runtime.",
                "version",
                "commit",
                "runtime"
            )
            .WithLabels(BuildIdentity.Version, BuildIdentity.Commit, RuntimeInformation.FrameworkDescription)
            .Set(1);
        _brokerInfo = factory.CreateGauge(
            "raftlog_broker_info",
            "Always 1. The labels identify the broker and its cluster.",
            "node_id",
            "cluster_id",
            "rack"
        );

        var uptime = factory.CreateGauge("raftlog_uptime_seconds", "Seconds since this broker started.");
        var created = time.GetTimestamp();
        registry.BeforeScrape(() => uptime.Set(time.GetElapsedTime(created).TotalSeconds));
    }

    /// <summary>Publishes the broker's identity, once the cluster id has been read from the data directory.</summary>
    public void Joined(int nodeId, string clusterId, string? rack) =>
        _brokerInfo.WithLabels(nodeId.ToString(CultureInfo.InvariantCulture), clusterId, rack ?? "").Set(1);
}

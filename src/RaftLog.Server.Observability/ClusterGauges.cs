using System.Globalization;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>
/// Gauges for this broker's view of the cluster. Every broker exports them, so disagreements are visible.
/// </summary>
internal sealed class ClusterGauges(MetricFactory factory)
{
    private readonly Gauge _controller = factory.CreateGauge(
        "raftlog_cluster_controller_id",
        "Node id of the controller known to this broker, or -1. Should be the same on all brokers."
    );
    private readonly Gauge _active = factory.CreateGauge(
        "raftlog_cluster_active_controller",
        "1 on the broker that is the controller, 0 elsewhere. Should add up to 1."
    );
    private readonly Gauge _brokers = factory.CreateGauge(
        "raftlog_cluster_brokers",
        "Brokers registered in the cluster."
    );
    private readonly Gauge _fenced = factory.CreateGauge(
        "raftlog_cluster_fenced_brokers",
        "Registered brokers that are fenced because they missed heartbeats. Should be 0."
    );
    private readonly Gauge _peers = factory.CreateGauge("raftlog_peers", "Registered brokers other than this one.");
    private readonly Gauge _connected = factory.CreateGauge(
        "raftlog_peers_connected",
        "Peers that this broker is connected to. Should equal raftlog_peers."
    );
    private readonly Gauge _index = factory.CreateGauge(
        "raftlog_metadata_committed_index",
        "Last committed index of the cluster's metadata on this broker."
    );
    private readonly Gauge _quiesced = factory.CreateGauge(
        "raftlog_raft_groups_asleep",
        "Idle Raft groups on this broker that are quiesced."
    );

    private readonly Gauge _clock = factory.CreateGauge(
        "raftlog_clock_trusted",
        "1 normally. 0 for 10 minutes after a clock jump or a suspend, or for a day after a forward jump of more than a day. Also 0 while the other brokers' clocks differ by more than 10 minutes. Time-based retention pauses while it is 0."
    );
    private readonly Gauge _clockSkew = factory.CreateGauge(
        "raftlog_clock_difference_seconds",
        "Largest clock skew between two brokers; 0 except on the controller. Should be below 60, because retention and record timestamps use the clock."
    );
    private readonly Gauge _reassignments = factory.CreateGauge(
        "raftlog_partitions_moving",
        "Partitions led by this broker with a reassignment in progress."
    );
    private readonly Gauge _maintenance = factory.CreateGauge(
        "raftlog_cluster_maintenance_mode",
        "1 while this broker is in maintenance mode."
    );
    private readonly Gauge _balancerBlocked = factory.CreateGauge(
        "raftlog_cluster_balancer_blocked",
        "1 on the controller while the balancer cannot recreate the replicas of a lost broker. Should be 0."
    );
    private readonly ExpiringGaugeSeries _balancerState = new(
        factory.CreateGauge(
            "raftlog_cluster_balancer_state",
            "1 for the balancer's current state, as in raftlog cluster balancer status. Only the controller exports it.",
            "state"
        )
    );
    private readonly Counter _dropped = factory.CreateCounter(
        "raftlog_peer_messages_dropped_total",
        "Messages to other brokers that were dropped because the connection was down or too slow. Raft resends them as needed."
    );
    private readonly Gauge _lag = factory.CreateGauge(
        "raftlog_raft_follower_lag_entries",
        "Log entries by which another broker lags in the partitions led by this broker. Growth means that the follower cannot keep up.",
        "peer"
    );

    public void Set(in ClusterSample sample)
    {
        _clock.Set(sample.IsClockTrusted ? 1 : 0);
        _clockSkew.Set(sample.ClockDifference.TotalSeconds);
        _reassignments.Set(sample.Moves);
        _maintenance.Set(sample.IsInMaintenance ? 1 : 0);
        _balancerBlocked.Set(sample.IsBalancerBlocked ? 1 : 0);
        _balancerState.Begin();
        if (sample.BalancerState is { } state)
            _balancerState.Set(1, state);
        _balancerState.End();
        _dropped.IncTo(sample.MessagesDropped);
        foreach (var (peer, entries) in sample.FollowerLags ?? [])
            _lag.WithLabels(peer.ToString(CultureInfo.InvariantCulture)).Set(entries);
        _controller.Set(sample.ControllerId);
        _active.Set(sample.IsController ? 1 : 0);
        _brokers.Set(sample.Brokers);
        _fenced.Set(sample.FencedBrokers);
        _peers.Set(sample.Peers);
        _connected.Set(sample.ConnectedPeers);
        _index.Set(sample.MetadataIndex);
        _quiesced.Set(sample.QuiescedGroups);
    }
}

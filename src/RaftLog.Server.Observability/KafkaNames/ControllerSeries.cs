using Prometheus;
using static RaftLog.Server.Observability.KafkaNames.SeriesSet;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>Cluster-wide series. The controller exports them, so leaderless partitions are covered too.</summary>
internal sealed class ControllerSeries
{
    private const string Jmx = "kafka_controller_kafkacontroller_";

    private readonly bool _perPartition;
    private readonly SeriesSet _set;
    private readonly Gauge _brokers;
    private readonly ExpiringGaugeSeries _brokerInfo;
    private readonly ExpiringGaugeSeries _partitions;
    private readonly ExpiringGaugeSeries _leader;
    private readonly ExpiringGaugeSeries _replicas;
    private readonly ExpiringGaugeSeries _inSync;
    private readonly ExpiringGaugeSeries _isPreferred;
    private readonly ExpiringGaugeSeries _isUnderReplicated;
    private readonly Gauge _isActive;
    private readonly Gauge _activeBrokers;
    private readonly Gauge _fencedBrokers;
    private readonly Gauge _allTopics;
    private readonly Gauge _allPartitions;
    private readonly Gauge _offline;
    private readonly Gauge _imbalance;

    internal ControllerSeries(MetricFactory factory, bool perPartition)
    {
        string[] ofPartition = ["topic", "partition"];
        _perPartition = perPartition;
        _set = new SeriesSet(factory);
        _brokers = factory.CreateGauge(
            "kafka_brokers",
            "Brokers advertised to clients.",
            new GaugeConfiguration { SuppressInitialValue = true }
        );
        _brokerInfo = _set.Add(
            "kafka_broker_info",
            "Always 1; the labels give a broker's advertised address.",
            "id",
            "address"
        );
        _partitions = _set.Add("kafka_topic_partitions", "Number of partitions of the topic.", "topic");
        _leader = _set.Add(
            "kafka_topic_partition_leader",
            "Node id of the leader; absent while the partition has no leader.",
            ofPartition
        );
        _replicas = _set.Add("kafka_topic_partition_replicas", "Number of replicas of the partition.", ofPartition);
        _inSync = _set.Add("kafka_topic_partition_in_sync_replica", "Number of in-sync replicas (ISR).", ofPartition);
        _isPreferred = _set.Add(
            "kafka_topic_partition_leader_is_preferred",
            "1 while the preferred replica is the leader.",
            ofPartition
        );
        _isUnderReplicated = _set.Add(
            "kafka_topic_partition_under_replicated_partition",
            "1 while some replica is not in sync.",
            ofPartition
        );

        _isActive = factory.CreateGauge(Jmx + "activecontrollercount", "1 on the controller, 0 elsewhere.");
        _activeBrokers = factory.CreateGauge(
            Jmx + "activebrokercount",
            "Brokers that are not fenced; 0 on all but the controller."
        );
        _fencedBrokers = factory.CreateGauge(
            Jmx + "fencedbrokercount",
            "Brokers that are fenced; 0 on all but the controller."
        );
        _allTopics = factory.CreateGauge(
            Jmx + "globaltopiccount",
            "Topics of the cluster; 0 on all but the controller."
        );
        _allPartitions = factory.CreateGauge(
            Jmx + "globalpartitioncount",
            "Partitions of the cluster; 0 on all but the controller."
        );
        _offline = factory.CreateGauge(
            Jmx + "offlinepartitionscount",
            "Partitions without a leader; 0 on all but the controller."
        );
        _imbalance = factory.CreateGauge(
            Jmx + "preferredreplicaimbalancecount",
            "Partitions not led by their preferred replica; 0 on all but the controller."
        );
    }

    internal void Publish(in ClusterSample cluster, ILayoutSource? source)
    {
        var layout = cluster.IsController ? source : null;
        var brokers = layout?.Brokers().ToList() ?? [];
        var partitions = layout?.Partitions().ToList() ?? [];
        var topics = partitions.CountBy(static partition => partition.Topic, StringComparer.Ordinal).ToList();

        _set.Begin();
        foreach (var (id, address) in brokers)
            _brokerInfo.Set(1, Label(id), address);
        foreach (var (topic, count) in topics)
            _partitions.Set(count, topic);
        if (_perPartition)
            partitions.ForEach(Publish);
        _set.End();

        if (layout is null)
            _brokers.Unpublish();
        else
            _brokers.Set(brokers.Count);
        _isActive.Set(Flag(cluster.IsController));
        _activeBrokers.Set(cluster.IsController ? cluster.Brokers - cluster.FencedBrokers : 0);
        _fencedBrokers.Set(cluster.IsController ? cluster.FencedBrokers : 0);
        _allTopics.Set(topics.Count);
        _allPartitions.Set(partitions.Count);
        _offline.Set(partitions.Count(static partition => partition.LeaderId < 0));
        _imbalance.Set(partitions.Count(static partition => partition.LeaderId != partition.PreferredLeaderId));
    }

    private void Publish(PartitionLayout partition)
    {
        string[] labels = [partition.Topic, Label(partition.Partition)];
        if (partition.LeaderId >= 0)
            _leader.Set(partition.LeaderId, labels);
        _replicas.Set(partition.Replicas, labels);
        _inSync.Set(partition.InSyncReplicas, labels);
        _isPreferred.Set(Flag(partition.LeaderId == partition.PreferredLeaderId), labels);
        _isUnderReplicated.Set(Flag(partition.InSyncReplicas < partition.Replicas), labels);
    }
}

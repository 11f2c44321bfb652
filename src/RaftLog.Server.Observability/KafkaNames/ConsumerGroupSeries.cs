using Prometheus;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>
/// Series for the groups that this broker coordinates, within the cardinality limits of <see cref="GroupMetrics"/>.
/// </summary>
internal sealed class ConsumerGroupSeries
{
    /// <summary>
    /// The offset and lag reported for a partition without a commit, if the group has commits elsewhere in the topic.
    /// </summary>
    private const long NotCommitted = -1;

    private readonly int _partitionsMax;
    private readonly SeriesSet _set;
    private readonly ExpiringGaugeSeries _members;
    private readonly ExpiringGaugeSeries _offset;
    private readonly ExpiringGaugeSeries _offsetSum;
    private readonly ExpiringGaugeSeries _lag;
    private readonly ExpiringGaugeSeries _lagSum;

    internal ConsumerGroupSeries(MetricFactory factory, bool perPartition)
    {
        const string Group = "consumergroup";
        _partitionsMax = perPartition ? GroupMetrics.LagSeriesMax : 0;
        _set = new SeriesSet(factory);
        _members = _set.Add("kafka_consumergroup_members", "Members of the group.", Group);
        _offset = _set.Add(
            "kafka_consumergroup_current_offset",
            "The group's committed offset; -1 if there is none.",
            Group,
            "topic",
            "partition"
        );
        _offsetSum = _set.Add(
            "kafka_consumergroup_current_offset_sum",
            "Sum of the group's committed offsets in the topic.",
            Group,
            "topic"
        );
        _lag = _set.Add(
            "kafka_consumergroup_lag",
            "Consumer lag in records; -1 if the group has no committed offset.",
            Group,
            "topic",
            "partition"
        );
        _lagSum = _set.Add("kafka_consumergroup_lag_sum", "Sum of the group's lags in the topic.", Group, "topic");
    }

    internal void Publish(
        IReadOnlyList<GroupSample> groups,
        IReadOnlyDictionary<TopicPartition, long> ends,
        ILayoutSource layout
    )
    {
        _set.Begin();
        foreach (var group in groups)
        {
            _members.Set(group.Members, group.GroupId);
            foreach (
                var topic in group
                    .Offsets.Where(static offset => offset.Position >= 0)
                    .GroupBy(static offset => offset.Topic, StringComparer.Ordinal)
            )
            {
                var committed = topic.ToDictionary(static offset => offset.Partition, static offset => offset.Position);
                Publish(group.GroupId, topic.Key, layout.PartitionCountOf(topic.Key), committed, ends);
            }
        }

        _set.End();
    }

    private void Publish(
        string group,
        string topic,
        int partitions,
        Dictionary<int, long> committed,
        IReadOnlyDictionary<TopicPartition, long> ends
    )
    {
        _offsetSum.Set(committed.Values.Sum(static position => (double)position), group, topic);

        // A partial sum would be mistaken for the total and could resolve an alert.
        var lags = committed.Keys.Select(LagOf).OfType<long>().ToList();
        if (lags.Count == committed.Count)
            _lagSum.Set(lags.Sum(), group, topic);
        for (var partition = 0; partition < partitions && _offset.Count < _partitionsMax; partition++)
        {
            string[] labels = [group, topic, SeriesSet.Label(partition)];
            _offset.Set(committed.GetValueOrDefault(partition, NotCommitted), labels);
            if (LagOf(partition) is { } lag)
                _lag.Set(lag, labels);
        }

        // Null if the partition's leader does not respond.
        long? LagOf(int index)
        {
            if (!committed.TryGetValue(index, out var position))
                return NotCommitted;
            return ends.TryGetValue(new TopicPartition(topic, index), out var end) ? Math.Max(0, end - position) : null;
        }
    }
}

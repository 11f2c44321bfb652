using System.Collections.Concurrent;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Traffic by topic.</summary>
public sealed class TopicMetrics
{
    private readonly Counter _received;
    private readonly Counter _sent;
    private readonly Counter _recordsIn;
    private readonly ConcurrentDictionary<string, TopicTraffic> _topics = new(StringComparer.Ordinal);

    /// <summary>
    /// Held while adding or removing a topic's series. Otherwise removing a deleted topic could also remove the series
    /// of a new topic with the same name.
    /// </summary>
    private readonly Lock _series = new();
    private TrafficSample _removedTopicsTotal;

    internal TopicMetrics(MetricFactory factory)
    {
        _received = factory.CreateCounter(
            "raftlog_topic_received_bytes_total",
            "Bytes of record batches appended for producers, as sent (compressed).",
            "topic"
        );
        _sent = factory.CreateCounter(
            "raftlog_topic_sent_bytes_total",
            "Bytes of record batches sent to consumers, as stored (compressed).",
            "topic"
        );
        _recordsIn = factory.CreateCounter(
            "raftlog_topic_records_in_total",
            "Records appended for producers.",
            "topic"
        );
    }

    /// <summary>Returns a topic's counters. Cache the result with the partition to avoid repeated lookups.</summary>
    public TopicTraffic Of(string topic)
    {
        if (_topics.TryGetValue(topic, out var known))
            return known;
        lock (_series)
        {
            return _topics.GetOrAdd(
                topic,
                static (name, self) =>
                    new TopicTraffic(
                        self._received.WithLabels(name),
                        self._sent.WithLabels(name),
                        self._recordsIn.WithLabels(name)
                    ),
                this
            );
        }
    }

    /// <summary>
    /// Returns the counters per topic and their total. The total includes removed topics, so it never decreases.
    /// </summary>
    internal (Dictionary<string, TrafficSample> ByTopic, TrafficSample All) Sample()
    {
        lock (_series)
        {
            var byTopic = _topics.ToDictionary(
                static topic => topic.Key,
                static topic => topic.Value.Sample,
                StringComparer.Ordinal
            );
            return (byTopic, byTopic.Values.Aggregate(_removedTopicsTotal, static (sum, topic) => sum.Plus(topic)));
        }
    }

    /// <summary>
    /// Drops the series of topics that are no longer on this broker. Their objects from <see cref="Of"/> remain safe to
    /// call, but are no longer exported.
    /// </summary>
    internal void KeepOnly(IReadOnlyDictionary<string, long> topics)
    {
        // Keys is a snapshot. With live enumeration, topics re-added by producers could keep the scrape in this loop.
        foreach (var topic in _topics.Keys)
        {
            if (topics.ContainsKey(topic))
                continue;
            lock (_series)
            {
                if (_topics.TryRemove(topic, out var gone))
                    _removedTopicsTotal = _removedTopicsTotal.Plus(gone.Sample);
                _received.RemoveLabelled(topic);
                _sent.RemoveLabelled(topic);
                _recordsIn.RemoveLabelled(topic);
            }
        }
    }
}

/// <summary>The traffic counters of one topic. Thread-safe.</summary>
public sealed class TopicTraffic
{
    private readonly Counter.Child _receivedBytes;
    private readonly Counter.Child _sentBytes;
    private readonly Counter.Child _recordsIn;

    internal TopicTraffic(Counter.Child receivedBytes, Counter.Child sentBytes, Counter.Child recordsIn)
    {
        _receivedBytes = receivedBytes;
        _sentBytes = sentBytes;
        _recordsIn = recordsIn;
    }

    internal TrafficSample Sample => new(_recordsIn.Value, _receivedBytes.Value, _sentBytes.Value);

    /// <summary>A producer's batches were appended.</summary>
    public void Received(long bytes, int records)
    {
        _receivedBytes.Inc(bytes);
        _recordsIn.Inc(records);
    }

    /// <summary>Batches were added to a fetch response.</summary>
    public void Sent(long bytes) => _sentBytes.Inc(bytes);
}

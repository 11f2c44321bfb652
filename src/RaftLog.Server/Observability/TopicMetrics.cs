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

    /// <summary>Held while a topic's series come or go: those of a new topic would go with those of a deleted one that had its name.</summary>
    private readonly Lock _series = new();
    private TrafficSample _ofTopicsGone;

    internal TopicMetrics(MetricFactory factory)
    {
        _received = factory.CreateCounter("raftlog_topic_received_bytes_total", "Bytes of record batches appended for producers, as sent (compressed).", "topic");
        _sent = factory.CreateCounter("raftlog_topic_sent_bytes_total", "Bytes of record batches handed to consumers, as stored (compressed).", "topic");
        _recordsIn = factory.CreateCounter("raftlog_topic_records_in_total", "Records appended for producers.", "topic");
    }

    /// <summary>The counters of one topic. Keep the result beside the partition: it counts without a look-up.</summary>
    public TopicTraffic Of(string topic)
    {
        if (_topics.TryGetValue(topic, out var known)) return known;
        lock (_series)
        {
            return _topics.GetOrAdd(topic, static (name, self) => new TopicTraffic(self._received.WithLabels(name), self._sent.WithLabels(name), self._recordsIn.WithLabels(name)), this);
        }
    }

    /// <summary>What each topic has counted, and the sum over all that ever were on this broker, which does not fall when one leaves.</summary>
    internal (Dictionary<string, TrafficSample> ByTopic, TrafficSample All) Sample()
    {
        lock (_series)
        {
            var byTopic = _topics.ToDictionary(static topic => topic.Key, static topic => topic.Value.Sample, StringComparer.Ordinal);
            return (byTopic, byTopic.Values.Aggregate(_ofTopicsGone, static (sum, topic) => sum.Plus(topic)));
        }
    }

    /// <summary>
    /// Drops the series of topics that are not on this broker any more. Objects from <see cref="Of"/> may still be called and count nothing.
    /// </summary>
    internal void KeepOnly(IReadOnlyDictionary<string, long> topics)
    {
        // Keys are those of this moment: topics that producers bring back meanwhile would keep the scrape here.
        foreach (var topic in _topics.Keys)
        {
            if (topics.ContainsKey(topic)) continue;
            lock (_series)
            {
                if (_topics.TryRemove(topic, out var gone)) _ofTopicsGone = _ofTopicsGone.Plus(gone.Sample);
                _received.RemoveLabelled(topic);
                _sent.RemoveLabelled(topic);
                _recordsIn.RemoveLabelled(topic);
            }
        }
    }
}

/// <summary>The traffic counters of one topic; any thread may count.</summary>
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

    /// <summary>Batches were put into an answer to a consumer.</summary>
    public void Sent(long bytes) => _sentBytes.Inc(bytes);
}

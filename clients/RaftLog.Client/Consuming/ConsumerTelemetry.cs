using System.Diagnostics;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.Consuming;

/// <summary>The spans and metrics of a group consumer.</summary>
internal sealed class ConsumerTelemetry(RaftLogClientOptions options, string group)
{
    private static bool IsMeasured => Instruments.Spans.HasListeners() || Instruments.ProcessDuration.Enabled;

    internal void Consumed(TopicPartition partition, int records)
    {
        if (Instruments.Consumed.Enabled)
            Instruments.Consumed.Add(records, Tags("poll", "receive", partition.Topic, partition.Partition));
    }

    /// <summary>
    /// Runs a handler. If tracing is enabled, the handler runs in a span that continues and links to the producer's
    /// trace.
    /// </summary>
    internal ValueTask ProcessAsync<TKey, TValue>(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler,
        in ConsumedRecord<TKey, TValue> record,
        CancellationToken ct
    ) =>
        IsMeasured
            ? MeasureAsync(
                handler,
                record,
                Tags("process", "process", record.Topic, record.Partition),
                static (self, one, tags) => self.Begin(one, tags),
                ct
            )
            : handler(record, ct);

    /// <summary>
    /// Runs a batch handler. Its span is linked to the trace of each record, and names the topic if the batch has only
    /// one.
    /// </summary>
    internal ValueTask ProcessBatchAsync<TKey, TValue>(
        Func<IReadOnlyList<ConsumedRecord<TKey, TValue>>, CancellationToken, ValueTask> handler,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> batch,
        CancellationToken ct
    )
    {
        if (!IsMeasured)
            return handler(batch, ct);
        var topic = batch.All(r => r.Topic == batch[0].Topic) ? batch[0].Topic : null;
        var tags = Instruments.Tags("process", "process", topic);
        tags.Add("messaging.consumer.group.name", group);
        return MeasureAsync(handler, batch, tags, (self, records, all) => self.Begin(records, topic, all), ct);
    }

    private async ValueTask MeasureAsync<T>(
        Func<T, CancellationToken, ValueTask> handler,
        T work,
        TagList tags,
        Func<ConsumerTelemetry, T, TagList, Activity?> begin,
        CancellationToken ct
    )
    {
        using var span = begin(this, work, tags);
        var start = options.TimeProvider.GetTimestamp();
        try
        {
            await handler(work, ct).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            span.Fail(e);
            tags.Add("error.type", Instruments.NameOf(e));
            throw;
        }
        finally
        {
            Instruments.ProcessDuration.Record(options.TimeProvider.GetElapsedTime(start).TotalSeconds, tags);
        }
    }

    private Activity? Begin<TKey, TValue>(in ConsumedRecord<TKey, TValue> record, TagList tags)
    {
        if (!Instruments.Spans.HasListeners())
            return null;
        tags.Add("messaging.client.id", options.ClientId);
        tags.Add("messaging.kafka.offset", record.Offset);
        if (record.IsTombstone)
            tags.Add("messaging.kafka.message.tombstone", true);
        var origin = TraceContext.Of(record.Headers);
        var span = Instruments.Spans.StartActivity(
            $"process {record.Topic}",
            ActivityKind.Consumer,
            origin,
            tags,
            origin == default ? null : [new ActivityLink(origin)]
        );
        if (span is not null)
            TraceContext.CopyBaggage(record.Headers, span);
        return span;
    }

    private Activity? Begin<TKey, TValue>(
        IReadOnlyList<ConsumedRecord<TKey, TValue>> batch,
        string? topic,
        TagList tags
    )
    {
        if (!Instruments.Spans.HasListeners())
            return null;
        tags.Add("messaging.client.id", options.ClientId);
        tags.Add("messaging.batch.message_count", batch.Count);
        ActivityLink[] links =
        [
            .. batch
                .Select(static r => TraceContext.Of(r.Headers))
                .Where(static c => c != default)
                .Select(static c => new ActivityLink(c)),
        ];
        return Instruments.Spans.StartActivity(
            topic is null ? "process" : $"process {topic}",
            ActivityKind.Consumer,
            default(ActivityContext),
            tags,
            links
        );
    }

    private TagList Tags(string operation, string type, string topic, int partition)
    {
        var tags = Instruments.Tags(operation, type, topic);
        tags.Add("messaging.consumer.group.name", group);
        tags.Add("messaging.destination.partition.id", $"{partition}");
        return tags;
    }
}

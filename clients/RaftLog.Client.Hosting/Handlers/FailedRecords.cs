using System.Globalization;
using RaftLog.Client.Consuming;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Telemetry;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Copies failed records to a retry topic or the dead-letter topic, with headers for their origin.</summary>
/// <param name="producer">A producer without compression.</param>
/// <param name="compressing">A producer with compression, for records that are otherwise too large.</param>
/// <param name="flow">The consumer of the records, which knows their topic ids.</param>
/// <param name="group">The handler's consumer group.</param>
/// <param name="isRetryTopic">True if the records are copies, whose headers already name their origin.</param>
internal sealed class FailedRecords(
    Lazy<Producer<byte[], byte[]>> producer,
    Lazy<Producer<byte[], byte[]>> compressing,
    ConsumerFlow flow,
    string group,
    bool isRetryTopic
)
{
    /// <summary>A longer exception message could push the record over the topic's size limit.</summary>
    private const int MessageLengthMax = 1000;

    /// <summary>The headers that a further failure replaces.</summary>
    private static readonly string[] FailureHeaders =
    [
        DeadLetterHeaders.Attempts,
        DeadLetterHeaders.Exception,
        DeadLetterHeaders.Message,
    ];

    /// <summary>Restores the topic, position and timestamp of a copy. Any other record is returned as it is.</summary>
    internal static ConsumedRecord<byte[], byte[]> OriginalOf(in ConsumedRecord<byte[], byte[]> copy)
    {
        var (headers, culture) = (copy.Headers, CultureInfo.InvariantCulture);
        return
            headers.GetText(DeadLetterHeaders.Topic) is { Length: > 0 } topic
            && int.TryParse(headers.GetText(DeadLetterHeaders.Partition), culture, out var partition)
            && long.TryParse(headers.GetText(DeadLetterHeaders.Offset), culture, out var offset)
            && DateTimeOffset.TryParse(headers.GetText(DeadLetterHeaders.Timestamp), culture, out var timestamp)
            ? copy with
            {
                Topic = topic,
                Partition = partition,
                Offset = offset,
                Timestamp = timestamp,
            }
            : copy;
    }

    /// <exception cref="RaftLogException">The write failed, or its outcome is unknown.</exception>
    internal async Task WriteAsync(OutputRecord copy, CancellationToken ct)
    {
        // The producers accept a null key or value.
        var (topic, key, value, options) = copy;
        try
        {
            await producer.Value.SendAsync(topic, key, value!, options, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
        {
            // The original record may have fitted its topic only because it was compressed.
            await compressing.Value.SendAsync(topic, key, value!, options, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Counts a dead letter that was written or committed.</summary>
    internal void CountDeadLetter(OutputRecord letter) =>
        Instruments.DeadLetters.Add(
            1,
            new("messaging.system", "kafka"),
            new("messaging.consumer.group.name", group),
            new("messaging.destination.name", letter.Options.Headers?.GetText(DeadLetterHeaders.Topic))
        );

    /// <summary>Builds a record's copy for a topic.</summary>
    internal OutputRecord CopyOf(in ConsumedRecord<byte[], byte[]> record, string topic, Exception reason, int attempts)
    {
        List<RecordHeader> headers = [.. record.Headers];
        if (isRetryTopic && int.TryParse(headers.GetText(DeadLetterHeaders.Attempts), out var earlierAttempts))
        {
            attempts += earlierAttempts;
            headers.RemoveAll(static header => FailureHeaders.Contains(header.Key));
        }
        else
        {
            AddOrigin(headers, record);
        }

        // An override of Message may return null.
        var message = reason.Message is { Length: > MessageLengthMax } text
            ? text[..MessageLengthMax]
            : reason.Message ?? "";
        headers.Add(Header(DeadLetterHeaders.Attempts, attempts));
        headers.Add(RecordHeaders.Text(DeadLetterHeaders.Exception, reason.GetType().FullName));
        headers.Add(RecordHeaders.Text(DeadLetterHeaders.Message, message));

        // Do not keep the original timestamp: retention could delete the copy immediately, and a retry would be due.
        return new OutputRecord(topic, record.Key, record.Value, new RecordOptions { Headers = headers });
    }

    private static RecordHeader Header(string key, long value) =>
        RecordHeaders.Text(key, value.ToString(CultureInfo.InvariantCulture));

    private void AddOrigin(List<RecordHeader> headers, in ConsumedRecord<byte[], byte[]> record)
    {
        headers.Add(RecordHeaders.Text(DeadLetterHeaders.Topic, record.Topic));
        if (
            flow.Owned.TryGetValue(new TopicPartition(record.Topic, record.Partition), out var owned)
            && owned.TopicId != Guid.Empty
        )
            headers.Add(RecordHeaders.Text(DeadLetterHeaders.TopicId, owned.TopicId.ToKafkaString()));
        else
            headers.RemoveAll(static header => header.Key == DeadLetterHeaders.TopicId); // of an earlier failure
        headers.Add(Header(DeadLetterHeaders.Partition, record.Partition));
        headers.Add(Header(DeadLetterHeaders.Offset, record.Offset));
        headers.Add(
            RecordHeaders.Text(
                DeadLetterHeaders.Timestamp,
                record.Timestamp.ToString("O", CultureInfo.InvariantCulture)
            )
        );
        headers.Add(RecordHeaders.Text(DeadLetterHeaders.Group, group));
    }
}

using System.Globalization;
using System.Text;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Writes failed records to the dead-letter topic.</summary>
/// <param name="producer">A producer without compression.</param>
/// <param name="compressing">A producer with compression, for records that are otherwise too large.</param>
/// <param name="topic">The dead-letter topic.</param>
/// <param name="group">The handler's consumer group.</param>
internal sealed class DeadLetters(
    Producer<byte[], byte[]> producer,
    Producer<byte[], byte[]> compressing,
    string topic,
    string group
)
{
    /// <summary>A longer exception message could push the record over the topic's size limit.</summary>
    private const int MessageLengthMax = 1000;

    internal string Topic => topic;

    /// <exception cref="RaftLogException">The write failed, or its outcome is unknown.</exception>
    internal async Task WriteAsync(
        ConsumedRecord<byte[], byte[]> record,
        Exception reason,
        int attempts,
        CancellationToken ct
    )
    {
        var letter = Of(record, reason, attempts);
        try
        {
            // Key and Value may be null: the producer accepts null for both.
            await producer.SendAsync(topic, letter.Key!, letter.Value!, letter.Options, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
        {
            // Retry with compression: the original record may have fitted its topic only because it was compressed. The
            // producer accepts a null key or value.
            await compressing.SendAsync(topic, letter.Key!, letter.Value!, letter.Options, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Builds a record's dead letter.</summary>
    internal OutputRecord Of(in ConsumedRecord<byte[], byte[]> record, Exception reason, int attempts)
    {
        var message = reason.Message.Length > MessageLengthMax ? reason.Message[..MessageLengthMax] : reason.Message;
        RecordHeader[] headers =
        [
            .. record.Headers,
            Header(DeadLetterHeaders.Topic, record.Topic),
            Header(DeadLetterHeaders.Partition, record.Partition.ToString(CultureInfo.InvariantCulture)),
            Header(DeadLetterHeaders.Offset, record.Offset.ToString(CultureInfo.InvariantCulture)),
            Header(DeadLetterHeaders.Timestamp, record.Timestamp.ToString("O", CultureInfo.InvariantCulture)),
            Header(DeadLetterHeaders.Group, group),
            Header(DeadLetterHeaders.Attempts, attempts.ToString(CultureInfo.InvariantCulture)),
            Header(DeadLetterHeaders.Exception, reason.GetType().FullName ?? reason.GetType().Name),
            Header(DeadLetterHeaders.Message, message),
        ];

        // Do not keep the original timestamp: retention could delete the dead letter immediately.
        return new OutputRecord(topic, record.Key, record.Value, new RecordOptions { Headers = headers });
    }

    private static RecordHeader Header(string key, string value) => new(key, Encoding.UTF8.GetBytes(value));
}

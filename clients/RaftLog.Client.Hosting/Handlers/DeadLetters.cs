using System.Globalization;
using System.Text;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Writes records that a handler fails on to another topic.</summary>
/// <param name="producer">Writes bytes as they are.</param>
/// <param name="compressing">The same with compression, for a record that is too large otherwise.</param>
/// <param name="topic">The other topic.</param>
/// <param name="group">Whose handler it is.</param>
internal sealed class DeadLetters(Producer<byte[], byte[]> producer, Producer<byte[], byte[]> compressing, string topic, string group)
{
    /// <summary>A long one could make the record larger than a topic takes.</summary>
    private const int MessageLengthMax = 1000;

    internal string Topic => topic;

    /// <exception cref="RaftLogException">It could not be written, or nobody knows.</exception>
    internal async Task WriteAsync(ConsumedRecord<byte[], byte[]> record, Exception reason, int attempts, CancellationToken ct)
    {
        var letter = Of(record, reason, attempts);
        try
        {
            await producer.SendAsync(topic, letter.Key!, letter.Value!, letter.Options, ct).ConfigureAwait(false); // it writes null as null
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
        {
            // The original may have fitted its topic only because it was compressed.
            await compressing.SendAsync(topic, letter.Key!, letter.Value!, letter.Options, ct).ConfigureAwait(false); // likewise
        }
    }

    /// <summary>A record's dead letter.</summary>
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

        // With the record's own time, a topic's retention could delete it at once.
        return new OutputRecord(topic, record.Key, record.Value, new RecordOptions { Headers = headers });
    }

    private static RecordHeader Header(string key, string value) => new(key, Encoding.UTF8.GetBytes(value));
}

using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>
/// Validates <see cref="DeliverAtHeader"/>, so that a producer learns of a record that would not arrive on time.
/// </summary>
internal static class ScheduledRecords
{
    /// <summary>Checks a valid batch for a topic that has opted in to scheduling.</summary>
    internal static BatchRejection? Check(
        ReadOnlySpan<byte> batch,
        TopicSettings settings,
        long nowMs,
        int decompressedBytesMax
    )
    {
        using var reader = new RecordBatchReader(batch, decompressedBytesMax);
        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            if (!DeliverAtHeader.TryRead(record, out var dueMs))
                return Reject(
                    record.OffsetDelta,
                    "is malformed. Use milliseconds since 1970 as text, or a time such as 2030-01-31T08:00:00Z"
                );

            // Retention counts from the record's timestamp.
            var createdMs = reader.Header.BaseTimestamp + record.TimestampDelta;
            var fromMs =
                settings.Get(TopicConfigs.MessageTimestampType) == TopicTimestampType.CreateTime && createdMs >= 0
                    ? createdMs
                    : nowMs;
            if (dueMs > nowMs && dueMs - fromMs > settings.RecordAgeMsMax)
                return Reject(
                    record.OffsetDelta,
                    $"is {dueMs - fromMs} ms after the record's timestamp, but retention.ms is {settings.Get(TopicConfigs.RetentionMs)}. Use an earlier time, or raise retention.ms"
                );
        }

        return null;
    }

    private static BatchRejection Reject(int index, string problem) =>
        new(ErrorCode.InvalidRecord, $"The {DeliverAtHeader.Key} header of record {index} in the batch {problem}.");
}

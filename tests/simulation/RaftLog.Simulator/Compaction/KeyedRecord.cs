using RaftLog.Records;

namespace RaftLog.Simulator.Compaction;

/// <summary>The checker's summary of a record.</summary>
/// <param name="Offset">The record's offset.</param>
/// <param name="Key">A checksum of its key.</param>
/// <param name="Value">A checksum of its value; null for a tombstone.</param>
/// <param name="TimestampMs">The record's timestamp.</param>
internal readonly record struct KeyedRecord(Offset Offset, uint Key, uint? Value, long TimestampMs)
{
    internal static List<KeyedRecord> AllOf(ReadOnlySpan<byte> batch)
    {
        var found = new List<KeyedRecord>();
        using var reader = new RecordBatchReader(batch, batch.Length);
        for (var records = reader.Records; records.MoveNext(); )
        {
            var record = records.Current;
            found.Add(
                new KeyedRecord(
                    reader.Header.BaseOffset + record.OffsetDelta,
                    Crc32C.Compute(record.Key.Span),
                    record.Value.IsNull ? null : Crc32C.Compute(record.Value.Span),
                    reader.Header.BaseTimestamp + record.TimestampDelta
                )
            );
        }

        return found;
    }
}

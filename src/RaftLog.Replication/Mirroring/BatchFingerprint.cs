using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Mirroring;

/// <summary>Identifies a batch that compaction has not changed. The default value stands for no batch.</summary>
/// <param name="LastOffset">The offset of its last record.</param>
/// <param name="Length">Its size in bytes.</param>
/// <param name="Crc">Its CRC, which covers neither the base offset nor the leader epoch.</param>
public readonly record struct BatchFingerprint(Offset LastOffset, int Length, uint Crc)
{
    /// <summary>Returns null for a batch that RaftLog's or Kafka's compaction has rewritten.</summary>
    public static BatchFingerprint? Of(RecordBatchHeader header) =>
        header.IsRewritten ? null : new(header.LastOffset, (int)header.TotalBytes, header.Crc);
}

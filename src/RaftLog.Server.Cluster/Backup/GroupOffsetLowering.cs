using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions.Remote;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Lowers the committed offsets that are beyond the restored end of their partition. A group would otherwise skip the
/// new records that get those offsets.
/// </summary>
internal sealed class GroupOffsetLowering(RestorePlan plan, long timeMs) : IRestoreAmendment
{
    private const int DecompressedBytesMax = 64 << 20;
    private const int RecordsPerBatch = 100;

    private readonly Dictionary<(string Topic, int Partition), long> _ends = plan.Partitions.Values.ToDictionary(
        static item => (item.Topic, item.Group.Partition),
        static item => item.EndOffset
    );
    private readonly Dictionary<
        (string Group, string Topic, int Partition),
        (long Order, OffsetRecord Record)
    > _lowered = [];
    private long _order;

    /// <inheritdoc/>
    public void Observe(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
        var records = reader.Records;
        while (records.MoveNext())
        {
            if (ReadOffset(records.Current) is not { } record)
                continue;
            var (key, end) = (
                (record.GroupId, record.Topic, record.Partition),
                _ends.GetValueOrDefault((record.Topic, record.Partition))
            );
            if (record.Committed is { } committed && committed.Position > end)
                _lowered[key] = (
                    _order++,
                    record with
                    {
                        Committed = committed with { Position = end, LeaderEpoch = -1 },
                    }
                );
            else
                _lowered.Remove(key);
        }
    }

    /// <inheritdoc/>
    public IEnumerable<byte[]> BuildBatches()
    {
        foreach (var chunk in _lowered.Values.OrderBy(static each => each.Order).Chunk(RecordsPerBatch))
        {
            var batch = new RecordBatchBuilder(new RecordBatchOptions());
            foreach (var (key, value) in chunk.Select(static each => GroupRecordCodec.Write(each.Record)))
                batch.Append(timeMs, key, value);
            yield return batch.ToArray();
        }
    }

    private static OffsetRecord? ReadOffset(in RecordView record)
    {
        try
        {
            return GroupRecordCodec.Read(record.Key.Span.ToArray(), record.Value.ToArray()) as OffsetRecord;
        }
        catch (MalformedMessageException)
        {
            // The coordinator skips such a record too.
            return null;
        }
    }
}

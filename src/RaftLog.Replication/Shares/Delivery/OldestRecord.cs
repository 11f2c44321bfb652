using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// Follows the timestamp of a group's first unfinished record. The delivery state has only offsets, so this class reads
/// the record's batch, at most once per interval. Pump only.
/// </summary>
internal sealed class OldestRecord(ShareLeader leader, GroupDelivery group)
{
    private const int IntervalMs = 1000;
    private const int RetryMs = 10_000;

    private Offset? _offset;
    private long _readAtMs;
    private bool _isReading;

    /// <summary>The timestamp as of the last read; negative if unknown, or if all records are finished.</summary>
    internal long TimestampMs { get; private set; } = RecordBatchHeader.NoTimestamp;

    /// <summary>The uptime at which to start the next read; <see cref="long.MaxValue"/> for never.</summary>
    internal long NextDeadlineMs => _isReading || Wanted == _offset ? long.MaxValue : _readAtMs;

    /// <summary>A locked record may lie below the log start offset.</summary>
    private Offset? Wanted =>
        Offset.Max(group.Progress.StartOffset, leader.Partition.Status.LogStartOffset) is var start
        && start < leader.Partition.Status.HighWatermark
            ? start
            : null;

    internal void ReadIfDue()
    {
        if (NextDeadlineMs > leader.UptimeMs)
            return;
        if (Wanted is not { } offset)
        {
            (_offset, TimestampMs) = (null, RecordBatchHeader.NoTimestamp);
            return;
        }

        _isReading = true;
        leader.Reader.Read(new ShareReadQuery(offset, BytesMax: 1), read =>
        {
            using var lease = read.Batches;
            long? timestampMs = lease is null ? null : new RecordBatchHeader(lease.Batches[0].Span).MaxTimestamp;
            group.Post(() =>
            {
                (_isReading, _readAtMs) = (false, leader.UptimeMs + (timestampMs is null ? RetryMs : IntervalMs));
                if (timestampMs is { } found)
                    (_offset, TimestampMs) = (offset, found);
            });
        });
    }
}

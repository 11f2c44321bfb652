using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>Receives the records of a <see cref="LogScan"/>, on I/O threads.</summary>
internal interface ILogScanTarget
{
    /// <summary>False abandons the scan, without a call of <see cref="Finish"/>.</summary>
    bool IsWanted { get; }

    /// <inheritdoc cref="HostedMachine.TryLoad"/>
    bool TryLoad(in LoadedRecord record);

    /// <inheritdoc cref="HostedMachine.LoadMarker"/>
    void LoadMarker(in TransactionMarker marker);

    /// <param name="hasFailed">True if a leadership change, compaction or a disk error interrupted the scan.</param>
    void Finish(bool hasFailed);
}

/// <summary>Reads a coordinator's whole partition in chunks, on I/O threads.</summary>
/// <remarks>
/// Compaction may run concurrently, because a removed record has a later record with the same key. But compaction could
/// also remove a tombstone or marker for records that were already read, so the scan fails if the compaction
/// horizon advances.
/// </remarks>
internal sealed class LogScan(
    Partition partition,
    IBlockingThreads threads,
    ILogScanTarget target,
    in PartitionStatus status
) : IThreadPoolWorkItem
{
    private const int ChunkBytes = 1 << 20;
    private const int DecompressedBytesMax = 64 << 20;

    private readonly Offset _end = status.HighWatermark;
    private readonly Offset _horizon = partition.CompactionHorizon;
    private readonly MissingMarkers _missing = new(status.LastStableOffset);
    private Offset _next = status.LogStartOffset;

    internal long RecordsCount { get; private set; }

    /// <summary>Records of kinds or versions this release does not know, or that cannot be read.</summary>
    internal long SkippedCount { get; private set; }

    /// <summary>Starts the scan. Returns false, with no side effects, if the I/O queue is full.</summary>
    internal bool TryStart() => threads.TryRun(this);

    /// <summary>Reads one chunk, then yields the thread before the next.</summary>
    public void Execute()
    {
        while (target.IsWanted)
        {
            var hasFailed = !TryReadChunk() || partition.CompactionHorizon != _horizon;
            if (hasFailed || _next >= _end)
            {
                foreach (var abort in _missing.Aborts)
                    target.LoadMarker(abort);
                target.Finish(hasFailed);
                return;
            }

            // If the I/O queue is full, read the next chunk on this thread instead of abandoning the scan.
            if (threads.TryRun(this))
                return;
        }
    }

    private bool TryReadChunk()
    {
        var read = partition.ReadFromDisk(_next, ChunkBytes, atLeastOne: true, onlyStable: false);
        using var batches = read.Batches;
        if (read.Status == ReadStatus.Corrupt)
        {
            // Skip the corrupt range, which no replica can repair. Failing the load would cost groups all their offsets
            // instead of a few.
            SkippedCount++;
            _next = read.CorruptRangeEnd;
            return true;
        }

        if (read.Status != ReadStatus.Ok || batches is null || batches.Batches.Count == 0)
            return false;
        foreach (var batch in batches.Batches)
            Load(batch.Span);
        _next = batches.EndOffset;
        return true;
    }

    private void Load(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        _missing.Track(header);
        if (header.IsControl)
        {
            if (ControlBatch.TryRead(batch, out var marker))
                target.LoadMarker(marker);
            return;
        }

        using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
        var records = reader.Records;
        while (records.MoveNext())
            Load(header, records.Current);
        if (reader.Fault != RecordFault.None || records.Fault != RecordFault.None)
            SkippedCount++;
    }

    private void Load(in RecordBatchHeader header, in RecordView view)
    {
        RecordsCount++;
        if (view.Key.IsNull || !TryLoad(header, view))
            SkippedCount++;
    }

    private bool TryLoad(in RecordBatchHeader header, in RecordView view)
    {
        try
        {
            long? producerId = header.IsTransactional ? header.ProducerId : null;
            return target.TryLoad(
                new LoadedRecord(
                    header.BaseOffset + view.OffsetDelta,
                    view.Key.Span.ToArray(),
                    view.Value.ToArray(),
                    header.BaseTimestamp + view.TimestampDelta,
                    producerId
                )
            );
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }
}

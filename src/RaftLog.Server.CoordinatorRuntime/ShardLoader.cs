using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// Rebuilds a coordinator's state by reading its whole partition in chunks, on I/O threads. The loader owns the state
/// machine until it finishes.
/// </summary>
/// <remarks>
/// Compaction may run concurrently, because a removed record has a later record with the same key. But compaction could
/// also remove a tombstone or marker for records that were already read, so the load is abandoned if the compaction
/// horizon advances.
/// </remarks>
internal sealed class ShardLoader : ShardOperation, IThreadPoolWorkItem
{
    private const int ChunkBytes = 1 << 20;
    private const int DecompressedBytesMax = 64 << 20;

    private readonly CoordinatorShard _shard;
    private readonly Partition _partition;
    private readonly IBlockingThreads _threads;
    private readonly Offset _end;
    private readonly Offset _horizon;
    private readonly MissingMarkers _missing;
    private Offset _next;

    internal ShardLoader(
        CoordinatorShard shard,
        Partition partition,
        IBlockingThreads threads,
        HostedMachine machine,
        in PartitionStatus status
    )
    {
        (_shard, _partition, _threads, Machine, _next, _end) = (
            shard,
            partition,
            threads,
            machine,
            status.LogStartOffset,
            status.HighWatermark
        );
        _missing = new MissingMarkers(status.LastStableOffset);
        _horizon = partition.CompactionHorizon;
    }

    internal HostedMachine Machine { get; }

    internal long RecordsCount { get; private set; }

    /// <summary>Records of kinds or versions this release does not know, or that cannot be read.</summary>
    internal long SkippedCount { get; private set; }

    /// <summary>True if the load was interrupted by a leadership change, compaction or a disk error.</summary>
    internal bool HasFailed { get; private set; }

    /// <summary>Starts the load. Returns false, with no side effects, if the I/O queue is full.</summary>
    internal bool TryStart() => _threads.TryRun(this);

    /// <summary>Reads one chunk, then yields the thread before the next.</summary>
    public void Execute()
    {
        while (_shard.IsWaitingFor(this))
        {
            HasFailed = !TryReadChunk() || _partition.CompactionHorizon != _horizon;
            if (HasFailed || _next >= _end)
            {
                foreach (var abort in _missing.Aborts)
                    Machine.LoadMarker(abort);
                _shard.Post(this);
                return;
            }

            // If the I/O queue is full, read the next chunk on this thread instead of abandoning the load.
            if (_threads.TryRun(this))
                return;
        }
    }

    internal override void Execute(CoordinatorShard shard) => shard.Loaded(this);

    private bool TryReadChunk()
    {
        var read = _partition.ReadFromDisk(_next, ChunkBytes, atLeastOne: true, onlyStable: false);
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
                Machine.LoadMarker(marker);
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
            return Machine.TryLoad(
                new LoadedRecord(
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

using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// Makes a coordinator's state from its partition: reads it from start to end, a piece at a time, on threads that may block. The machine is
/// the loader's until it is done.
/// </summary>
/// <remarks>
/// Compaction may go on meanwhile: a record that goes has a successor further on. But a tombstone or a marker might go for records that were read
/// already, so the load is given up when the horizon moves.
/// </remarks>
internal sealed class ShardLoader : ShardOperation, IThreadPoolWorkItem
{
    private const int PieceBytes = 1 << 20;
    private const int DecompressedBytesMax = 64 << 20;

    private readonly CoordinatorShard _shard;
    private readonly Partition _partition;
    private readonly IBlockingThreads _threads;
    private readonly Offset _end;
    private readonly Offset _horizon;
    private readonly MissingMarkers _missing;
    private Offset _next;

    internal ShardLoader(CoordinatorShard shard, Partition partition, IBlockingThreads threads, HostedMachine machine, in PartitionStatus status)
    {
        (_shard, _partition, _threads, Machine, _next, _end) = (shard, partition, threads, machine, status.LogStartOffset, status.HighWatermark);
        _missing = new MissingMarkers(status.LastStableOffset);
        _horizon = partition.CompactionHorizon;
    }

    /// <summary>What is being loaded.</summary>
    internal HostedMachine Machine { get; }

    /// <summary>Records read.</summary>
    internal long RecordsCount { get; private set; }

    /// <summary>Records of kinds or versions this release does not know, or that cannot be read.</summary>
    internal long SkippedCount { get; private set; }

    /// <summary>True when the load ended before its end: the partition moved on, or its disk failed.</summary>
    internal bool HasFailed { get; private set; }

    /// <summary>Begins. False when no thread has time; nothing has happened then.</summary>
    internal bool TryStart() => _threads.TryRun(this);

    /// <summary>Reads one piece and lets others have the thread before the next.</summary>
    public void Execute()
    {
        while (_shard.IsWaitingFor(this))
        {
            HasFailed = !TryReadPiece() || _partition.CompactionHorizon != _horizon;
            if (HasFailed || _next >= _end)
            {
                foreach (var abort in _missing.Aborts) Machine.LoadMarker(abort);
                _shard.Post(this);
                return;
            }

            // The I/O queue is full. Read the next piece here instead of dropping what was read before.
            if (_threads.TryRun(this)) return;
        }
    }

    /// <inheritdoc/>
    internal override void Execute(CoordinatorShard shard) => shard.Loaded(this);

    private bool TryReadPiece()
    {
        var read = _partition.ReadFromDisk(_next, PieceBytes, atLeastOne: true, onlyStable: false);
        using var batches = read.Batches;
        if (read.Status == ReadStatus.Damaged)
        {
            // Nobody has those records any more. Without the rest, groups would lose all their offsets for the few that were there.
            SkippedCount++;
            _next = read.EndOfDamage;
            return true;
        }

        if (read.Status != ReadStatus.Ok || batches is null || batches.Batches.Count == 0) return false;
        foreach (var batch in batches.Batches) Take(batch.Span);
        _next = batches.EndOffset;
        return true;
    }

    private void Take(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        _missing.Note(header);
        if (header.IsControl)
        {
            if (ControlBatch.TryRead(batch, out var marker)) Machine.LoadMarker(marker);
            return;
        }

        using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
        var records = reader.Records;
        while (records.MoveNext()) Take(header, records.Current);
        if (reader.Fault != RecordFault.None || records.Fault != RecordFault.None) SkippedCount++;
    }

    private void Take(in RecordBatchHeader header, in RecordView view)
    {
        RecordsCount++;
        if (view.Key.IsNull || !TryLoad(header, view)) SkippedCount++;
    }

    private bool TryLoad(in RecordBatchHeader header, in RecordView view)
    {
        try
        {
            long? producerId = header.IsTransactional ? header.ProducerId : null;
            return Machine.TryLoad(new LoadedRecord(view.Key.Span.ToArray(), view.Value.ToArray(), producerId));
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }
}

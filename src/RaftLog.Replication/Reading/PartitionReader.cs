using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.State;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Reading;

/// <summary>Reads batches from the in-memory tail, or from segments on a thread that may block. Thread-safe.</summary>
internal sealed class PartitionReader(
    PublishedPartition partition,
    ReplicatedLog log,
    IPartitionState state,
    AbortedScan aborted,
    CorruptionRepair corruption,
    ILogger logger
)
{
    /// <summary>Set to serve reads on a follower too.</summary>
    internal FollowerConsumers? FollowerConsumers { get; init; }

    internal AbortedScan Aborted => aborted;

    /// <summary>The outcome for an offset that was in range when the read began, and is not in the local log.</summary>
    private ReadStatus BelowLocalStart => state.HasObjects ? ReadStatus.Remote : ReadStatus.OffsetOutOfRange;

    /// <summary>
    /// Reads whole batches from <paramref name="from"/> up to the high watermark or last stable offset. Never blocks:
    /// returns <see cref="ReadStatus.NotInMemory"/> if the batches are only on disk.
    /// </summary>
    /// <param name="from">The start offset. An offset inside a batch returns that whole batch (KP-29).</param>
    /// <param name="bytesMax">Soft limit in bytes.</param>
    /// <param name="atLeastOne">True to return the first batch even if it is larger than the limit (KIP-74).</param>
    /// <param name="onlyStable">True for read_committed.</param>
    internal PartitionRead Read(Offset from, int bytesMax, bool atLeastOne, bool onlyStable)
    {
        var status = partition.Status;
        if (!IsWithin(status, from, onlyStable, out var end, out var read))
            return read;
        return onlyStable && (FindUndecided(status, from, ref end) is not null || AbortedScan.IsEvicted(status, from))
            ? new PartitionRead(ReadStatus.NotInMemory, status, null)
            : ReadTail(status, from, end, bytesMax, atLeastOne);
    }

    /// <summary>
    /// The first record at or after <paramref name="timestampMs"/> below the high watermark (or last stable offset);
    /// null when there is none. Blocks.
    /// </summary>
    /// <exception cref="StorageFailedException">A disk read failed.</exception>
    /// <exception cref="LogCorruptException">The result may be a corrupt record that can be repaired.</exception>
    internal TimestampLookup? FindByTimestamp(long timestampMs, bool onlyStable)
    {
        var status = partition.Status;
        var end = onlyStable ? status.LastStableOffset : status.HighWatermark;
        return Search(status, end).FindFirst(timestampMs);
    }

    /// <summary>
    /// Finds the first record with the largest timestamp below offset <paramref name="end"/> (KIP-734). Returns null if
    /// there is none. Blocks.
    /// </summary>
    /// <exception cref="StorageFailedException">A disk read failed.</exception>
    /// <exception cref="LogCorruptException">The result may be a corrupt record that can be repaired.</exception>
    internal TimestampLookup? FindMaxTimestamp(Offset end) => Search(partition.Status, end).FindMax();

    /// <summary>
    /// Returns a search that skips only lost records. A later offset would make the client skip or delete records that
    /// another replica still has.
    /// </summary>
    private TimestampSearch Search(in PartitionStatus status, Offset end)
    {
        var start = status.LogStartOffset;
        if (start < status.WithheldEnd && IsWithheld(status, status.WithheldEnd - 1))
            throw new StorageFailedException(log.Store.Directory, "the oldest records must come from another replica");
        return new(log.Store, start, end, RequireLost);

        void RequireLost(LogCorruption range)
        {
            var from = Offset.Max(range.Offset, start);
            if (from < Offset.Min(range.EndOffset, end) && !ReportAndCheckLost(range, from))
                throw new LogCorruptException(range);
        }
    }

    /// <summary>
    /// Starts the repair of a corrupt range. Returns true if no other source has the record at <paramref name="from"/>,
    /// and the cause is not a read error, which may pass. Otherwise the client retries.
    /// </summary>
    private bool ReportAndCheckLost(LogCorruption range, Offset from)
    {
        log.ReportCorruption(range);
        return corruption.IsLost(range, state.IsUploaded(from)) && range.HidesRecords && !range.IsUnreadable;
    }

    private PartitionRead ReadTail(in PartitionStatus status, Offset from, Offset end, int bytesMax, bool atLeastOne)
    {
        var batches = new BatchLease();
        switch (log.Store.TryReadTail(from, end, bytesMax, atLeastOne, batches))
        {
            case LogReadStatus.Hit:
                return new PartitionRead(ReadStatus.Ok, status, batches);
            case LogReadStatus.Empty:
                return new PartitionRead(ReadStatus.Ok, status, null);
            case LogReadStatus.NotInMemory:
                return new PartitionRead(ReadStatus.NotInMemory, status, null);
            case LogReadStatus.BelowStart:
                return new PartitionRead(BelowLocalStart, status, null);
            default:
                throw new InvariantBrokenException("Unknown outcome of a read from memory.");
        }
    }

    /// <summary>Like <see cref="Read"/>, but reads from disk. Blocks.</summary>
    internal PartitionRead ReadFromDisk(Offset from, int bytesMax, bool atLeastOne, bool onlyStable)
    {
        var status = partition.Status;
        if (!IsWithin(status, from, onlyStable, out var end, out var read))
            return read;
        if (onlyStable && FindUndecided(status, from, ref end) is { } undecided)
            return Reject(undecided);
        var batches = new BatchLease();
        try
        {
            if (onlyStable && AbortedScan.IsEvicted(status, from))
                return ReadEvicted(status, from, end, bytesMax, atLeastOne, batches);
            return log.Store.Read(from, end, bytesMax, atLeastOne, batches) switch
            {
                LogReadStatus.Hit => new PartitionRead(ReadStatus.Ok, status, batches),
                LogReadStatus.BelowStart => new PartitionRead(BelowLocalStart, status, null),

                // The requested batches are not on disk yet, so retry from memory.
                _ => Read(from, bytesMax, atLeastOne, onlyStable),
            };
        }
        catch (StorageFailedException e)
        {
            batches.Dispose();
            Log.ReadFailed(logger, partition.Name, from, e);
            return new PartitionRead(ReadStatus.StorageError, status, null);
        }
        catch (LogCorruptException e)
        {
            batches.Dispose();
            var isLost = ReportAndCheckLost(e.Corruption, from);
            return new PartitionRead(isLost ? ReadStatus.Corrupt : ReadStatus.StorageError, status, null)
            {
                CorruptRangeEnd = e.Corruption.EndOffset,
            };
        }
    }

    /// <summary>
    /// Serves a read_committed read of offsets whose aborted transactions have been evicted from memory. The returned
    /// status holds the batches' aborted transactions.
    /// </summary>
    private PartitionRead ReadEvicted(
        in PartitionStatus status,
        Offset from,
        Offset end,
        int bytesMax,
        bool atLeastOne,
        BatchLease batches
    )
    {
        while (true)
        {
            var horizon = partition.CompactionHorizon;
            var outcome = log.Store.TryReadTail(from, end, bytesMax, atLeastOne, batches);
            if (outcome == LogReadStatus.NotInMemory)
                outcome = log.Store.Read(from, end, bytesMax, atLeastOne, batches);
            if (outcome != LogReadStatus.Hit)
                return new PartitionRead(
                    outcome == LogReadStatus.BelowStart ? BelowLocalStart : ReadStatus.Ok,
                    status,
                    null
                );
            var first = batches.FirstOffset;
            var found = aborted.Run(status, first, batches.EndOffset, horizon, batches);

            // Retention or compaction may have removed a marker between the read and the scan.
            var isCurrent = horizon == partition.CompactionHorizon && log.Store.FirstOffset <= first;
            if (isCurrent && found.Loss is null)
                return new PartitionRead(
                    ReadStatus.Ok,
                    status with
                    {
                        Aborted = AbortedHistory.Of(found.Aborted),
                    },
                    batches
                );
            batches.Dispose();
            if (!isCurrent || found.Loss is not { } loss)
                continue;

            // The records before the first transaction with an unknown outcome can be served.
            if (found.DecidedEnd > first && found.DecidedEnd < end)
                end = found.DecidedEnd;
            else if (loss.Kind == CorruptionKind.Missing)
                return new PartitionRead(ReadStatus.Corrupt, status, null) { CorruptRangeEnd = loss.EndOffset };
            else
                throw new LogCorruptException(loss);
        }
    }

    /// <summary>
    /// Returns the undecided range that contains <paramref name="from"/>. Otherwise returns null and caps
    /// <paramref name="end"/> at the next such range.
    /// </summary>
    private static UndecidedRange? FindUndecided(in PartitionStatus status, Offset from, ref Offset end)
    {
        foreach (var range in status.Undecided.AsSpan())
        {
            if (range.FirstOffset > from)
                end = Offset.Min(end, range.FirstOffset);
            else if (range.EndOffset > from)
                return range;
        }

        return null;
    }

    /// <summary>
    /// Fails a read of a range whose transaction outcomes are unknown. The error is the result of reading the corrupt
    /// entries that follow the range. That read also starts their repair.
    /// </summary>
    private PartitionRead Reject(UndecidedRange range)
    {
        var read = ReadFromDisk(range.EndOffset, 1, atLeastOne: true, onlyStable: false);
        read.Batches?.Dispose();
        return read.Status == ReadStatus.Ok
            ? new PartitionRead(ReadStatus.Corrupt, read.Partition, null) { CorruptRangeEnd = range.EndOffset }
            : read;
    }

    /// <summary>
    /// Returns false if <paramref name="read"/> is already the final result: an error, or no data yet.
    /// </summary>
    private bool IsWithin(
        in PartitionStatus status,
        Offset from,
        bool onlyStable,
        out Offset end,
        out PartitionRead read
    )
    {
        end = onlyStable ? status.LastStableOffset : status.HighWatermark;
        var check = Check(status, from);
        FollowerConsumers?.RecordRead();
        read = new PartitionRead(check, status, null);
        return check == ReadStatus.Ok && from < end;
    }

    private ReadStatus Check(in PartitionStatus status, Offset from)
    {
        if (status.Health is ReplicaHealth.Failed or ReplicaHealth.Damaged)
            return ReadStatus.StorageError;
        if (status.Health == ReplicaHealth.Closed)
            return ReadStatus.Closed;
        if (!status.IsLeader && !(FollowerConsumers is not null && status.CanServeAsFollower))
            return ReadStatus.NotLeader;
        if (status is { IsLeader: true, CanServe: false })
            return ReadStatus.NotYetServing;
        if (from < status.LogStartOffset || from > status.LogEndOffset)
            return ReadStatus.OffsetOutOfRange;
        return IsWithheld(status, from) ? ReadStatus.StorageError : ReadStatus.Ok;
    }

    private bool IsWithheld(in PartitionStatus status, Offset offset) =>
        offset < status.WithheldEnd && !state.IsUploaded(offset);
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Transactions;
using RaftLog.Server.Cluster;
using RaftLog.Storage.Log;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>
/// Decides whether DeleteRecords may trim a compact-only partition. The trim must remove unrecoverable corrupt ranges,
/// and no readable record that compaction would keep. Compaction skips a corrupt segment, so superseded records may
/// remain around the corruption. One instance serves one request.
/// </summary>
internal sealed class CorruptPrefixCheck(Partition partition, Offset before, IBlockingThreads threads)
{
    private const int ReadBytes = 1 << 20;
    private const int ReadsMax = 1024;
    private const int KeysMax = 100_000;

    /// <summary>Hashes of the keys before the offset for which no later record has been found yet.</summary>
    private readonly HashSet<UInt128> _liveKeys = [];

    private IReadOnlyList<CorruptRange> _ranges = [];
    private Offset _next;

    /// <returns>
    /// None if the trim is allowed. PolicyViolation if it is not, or if the check exceeds its limits on keys and reads.
    /// </returns>
    internal async Task<ErrorCode> RunAsync(CancellationToken cancellationToken)
    {
        _ranges = await partition.DescribeCorruptionAsync();
        var status = partition.Status;
        var removed = _ranges
            .Where(range =>
                range.FirstOffset < before && range.EndOffset > Offset.Max(range.FirstOffset, status.LogStartOffset)
            )
            .ToList();
        if (
            removed.Count == 0
            || before > status.LastStableOffset
            || removed.Exists(range => range.Status != CorruptRangeStatus.Lost || range.EndOffset > before)
        )
            return ErrorCode.PolicyViolation;

        _next = status.LogStartOffset;
        for (var reads = 0; _next < before || _liveKeys.Count > 0; reads++)
        {
            if (reads == ReadsMax)
                return ErrorCode.PolicyViolation;
            var step = new Step(this);
            if (cancellationToken.IsCancellationRequested || !threads.TryRun(step))
                return ErrorCode.RequestTimedOut;
            if (await step.Error is var error and not ErrorCode.None)
                return error;
        }

        return ErrorCode.None;
    }

    private static UInt128 HashOf(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    /// <summary>Reads once and advances. Blocks the calling thread.</summary>
    private ErrorCode ReadNext()
    {
        // Track every readable record before the trim offset, but let only a committed record supersede a tracked
        // record.
        var isPrefix = _next < before;
        var read = partition.ReadFromDisk(_next, ReadBytes, atLeastOne: true, onlyStable: !isPrefix);
        using var lease = read.Batches;
        if (read.Status == ReadStatus.NotInMemory)
            return ErrorCode.None;
        if (read.Status is ReadStatus.NotLeader or ReadStatus.NotYetServing)
            return ErrorCode.NotLeaderOrFollower;
        if (
            read.CorruptRangeEnd > _next
            && (
                !isPrefix
                || _ranges.Any(range =>
                    range.FirstOffset < read.CorruptRangeEnd && read.CorruptRangeEnd <= range.EndOffset
                )
            )
        )
        {
            _next = read.CorruptRangeEnd;
            return ErrorCode.None;
        }

        if (lease is not { Batches.Count: > 0 })
            return ErrorCode.PolicyViolation;
        var end = isPrefix ? Offset.Min(lease.EndOffset, before) : lease.EndOffset;
        var aborted = isPrefix ? AbortedInPrefix(end) : read.Partition.AbortedBetween(_next, end);
        foreach (var batch in lease.Batches)
        {
            var header = new RecordBatchHeader(batch.Span);
            if (
                header.BaseOffset >= end
                || header.IsControl
                || (header.IsTransactional && aborted.Contains(header.ProducerId, header.BaseOffset))
            )
                continue;
            if (!TryTrackKeys(batch.Span, end))
                return ErrorCode.PolicyViolation;
        }

        _next = end;
        return ErrorCode.None;
    }

    /// <summary>
    /// Looks up the aborted transactions in the range that was read. The status returned by a read_uncommitted read
    /// omits transactions that were evicted from memory. If the lookup fails, the records of those transactions count
    /// as live.
    /// </summary>
    private AbortedTransactions AbortedInPrefix(Offset end)
    {
        try
        {
            return partition.AbortedBetween(_next, end);
        }
        catch (Exception e) when (e is LogCorruptException or StorageFailedException)
        {
            return AbortedTransactions.None;
        }
    }

    /// <returns>
    /// False if the batch cannot be decoded, or a record before the offset has no key or exceeds the limit on keys.
    /// </returns>
    private bool TryTrackKeys(ReadOnlySpan<byte> batch, Offset end)
    {
        using var reader = new RecordBatchReader(batch, RecordBatch.DecompressedBytesMax);
        var (baseOffset, unread) = (reader.Header.BaseOffset, reader.Header.RecordsCount);
        var records = reader.Records;
        for (; records.MoveNext(); unread--)
        {
            var record = records.Current;
            var offset = baseOffset + record.OffsetDelta;
            if (offset < _next || offset >= end)
                continue;
            if (offset < before && (!record.HasKey || _liveKeys.Count == KeysMax))
                return false;
            if (offset < before)
                _liveKeys.Add(HashOf(record.Key.Span));
            else if (record.HasKey)
                _liveKeys.Remove(HashOf(record.Key.Span));
        }

        return unread == 0;
    }

    /// <summary>Runs one read per work item, so that fetches get the I/O threads in between.</summary>
    private sealed class Step(CorruptPrefixCheck check) : IThreadPoolWorkItem
    {
        private readonly TaskCompletionSource<ErrorCode> _error = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<ErrorCode> Error => _error.Task;

        public void Execute()
        {
            try
            {
                _error.SetResult(check.ReadNext());
            }
            finally
            {
                _error.TrySetResult(ErrorCode.UnknownServerError);
            }
        }
    }
}

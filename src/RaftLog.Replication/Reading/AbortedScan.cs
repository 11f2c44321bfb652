using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Reading;

/// <summary>
/// Scans the log for aborted transactions that the <see cref="AbortedHistory"/> has evicted. The producer's next marker
/// determines a batch's outcome. Thread-safe, but blocks, so it must not run on the pump.
/// </summary>
internal sealed class AbortedScan(PublishedPartition partition, PartitionLog log)
{
    private const int ReadBytes = 256 << 10;
    private const int CachedOutcomesMax = 1024;

    /// <summary>
    /// Caches transactions that extend past a scanned range, by producer. Otherwise each fetch within a long
    /// transaction would scan up to its marker.
    /// </summary>
    private ConcurrentDictionary<long, Outcome> CachedOutcomes => field ??= [];

    private Offset FirstOffset => log.FirstOffset;

    /// <summary>True if the aborted transactions at the offset are no longer in memory.</summary>
    internal static bool IsEvicted(in PartitionStatus status, Offset from) => from < status.Aborted?.CompleteFrom;

    /// <summary>
    /// Returns the aborted transactions that overlap a range of stable offsets; <paramref name="end"/> is exclusive.
    /// Blocks if evicted transactions must be read from the log.
    /// </summary>
    /// <exception cref="StorageFailedException">A disk read failed.</exception>
    /// <exception cref="LogCorruptException">The outcome of a transaction is lost.</exception>
    internal AbortedTransactions Between(Offset from, Offset end)
    {
        var status = partition.Status;
        if (!IsEvicted(status, from))
            return status.AbortedBetween(from, end);
        var found = Run(status, from, end, partition.CompactionHorizon);
        return found.Loss is { } loss ? throw new LogCorruptException(loss) : new AbortedTransactions(found.Aborted);
    }

    /// <summary>
    /// Finds the aborted transactions that overlap a range of stable offsets. The result omits offsets that retention
    /// removes during the scan.
    /// </summary>
    /// <param name="status">Taken before the range's batches were read.</param>
    /// <param name="from">The range's start (inclusive).</param>
    /// <param name="end">The range's end (exclusive).</param>
    /// <param name="horizon">
    /// The compaction horizon. Below it there are no aborted records, and markers may be gone.
    /// </param>
    /// <param name="batches">
    /// The range's batches if the caller has read them. They are not read again, since compaction may have removed the
    /// aborted ones by now.
    /// </param>
    /// <exception cref="StorageFailedException">A disk read failed.</exception>
    internal Result Run(in PartitionStatus status, Offset from, Offset end, Offset horizon, BatchLease? batches = null)
    {
        var history = status.Aborted ?? AbortedHistory.Empty;
        var pass = new Pass(
            this,
            Offset.Max(from, horizon),
            end,
            Offset.Min(history.CompleteFrom, status.HighWatermark)
        );
        if (batches is not null)
            pass.Visit(batches);
        pass.Run();
        pass.Found.AddRange(history.Between(Offset.Max(from, history.CompleteFrom), end));
        return new Result(pass.Found, pass.Loss is null ? end : pass.Open.Values.Append(pass.Next).Min(), pass.Loss);
    }

    private LogReadStatus Read(Offset from, Offset end, BatchLease into) =>
        log.TryReadTail(from, end, ReadBytes, atLeastOne: true, into) switch
        {
            LogReadStatus.NotInMemory => log.Read(from, end, ReadBytes, atLeastOne: true, into),
            var status => status,
        };

    /// <summary>
    /// Reports missing offsets as corruption. Returns null if compaction may have removed the offsets.
    /// </summary>
    private LogCorruption? FindLoss(Offset from, Offset end) =>
        end <= from || end <= partition.Status.CompactionEnd || end <= partition.Status.MirroredGapsEnd
            ? null
            : new LogCorruption(
                CorruptionKind.Missing,
                log.Directory,
                0,
                LogIndex.Zero,
                $"offsets {from} to {end - 1} are missing, and may have held the marker of a transaction"
            )
            {
                Offset = from,
                EndOffset = end,
            };

    private void CacheOutcome(long producerId, Outcome outcome)
    {
        if (CachedOutcomes.Count >= CachedOutcomesMax)
            CachedOutcomes.Clear();
        CachedOutcomes[producerId] = outcome;
    }

    /// <param name="Aborted">
    /// The aborted transactions. If a transaction began before the range, its reported first offset lies within the
    /// range.
    /// </param>
    /// <param name="DecidedEnd">
    /// The offset below which the list is complete. It is the range's end, unless offsets are corrupt or missing.
    /// </param>
    /// <param name="Loss">
    /// Corrupt or missing offsets that may have held the marker of a transaction in the range; null for none.
    /// </param>
    internal readonly record struct Result(List<AbortedTransaction> Aborted, Offset DecidedEnd, LogCorruption? Loss);

    /// <param name="From">Starting at this offset, the producer has no marker before <paramref name="End"/>.</param>
    /// <param name="End">The offset of its marker, or the limit of a scan that found none.</param>
    /// <param name="IsAborted">The marker's type; null when none was found.</param>
    private readonly record struct Outcome(Offset From, Offset End, bool? IsAborted);

    /// <summary>
    /// Reads the range, and continues past its end until all transactions in the range have ended or
    /// <paramref name="limit"/> is reached. The in-memory <c>AbortedHistory</c> covers the transactions that end after
    /// the limit.
    /// </summary>
    private sealed class Pass(AbortedScan scan, Offset from, Offset end, Offset limit)
    {
        internal Offset Next { get; private set; } = from;

        internal List<AbortedTransaction> Found { get; } = [];

        /// <summary>
        /// The first offset of each transaction in the range whose marker has not been read yet, by producer.
        /// </summary>
        internal Dictionary<long, Offset> Open { get; } = [];

        internal LogCorruption? Loss { get; private set; }

        private bool WantsMore => Loss is null && Next < limit && (Next < end || Open.Count > 0);

        internal void Run()
        {
            while (WantsMore)
                ReadMore(Next < end ? Offset.Min(end, limit) : limit);
            if (Loss is not null)
                return;
            foreach (var (producerId, first) in Open)
                scan.CacheOutcome(producerId, new Outcome(first, limit, IsAborted: null));
        }

        internal void Visit(BatchLease batches)
        {
            for (var i = 0; i < batches.Batches.Count && WantsMore; i++)
                Visit(batches.Batches[i].Span);
            if (Next >= end && Loss is null)
                ApplyCachedOutcomes();
        }

        private void ReadMore(Offset readEnd)
        {
            using var batches = new BatchLease();
            try
            {
                var status = scan.Read(Next, readEnd, batches);
                if (status == LogReadStatus.BelowStart)
                    Next = Offset.Max(Next + 1, scan.FirstOffset);
                else if (status != LogReadStatus.Hit)
                    SkipTo(readEnd);
            }
            catch (LogCorruptException e)
            {
                if (Open.Count > 0 || e.Corruption.EndOffset <= Next)
                    Loss = e.Corruption;
                else
                    Next = e.Corruption.EndOffset;
            }

            Visit(batches);
        }

        private void Visit(ReadOnlySpan<byte> batch)
        {
            var header = new RecordBatchHeader(batch);
            if (header.LastOffset < Next)
                return;

            // An empty batch is a placeholder for removed offsets.
            SkipTo(header.RecordsCount > 0 ? header.BaseOffset : header.LastOffset + 1);
            if (Loss is not null || header.RecordsCount == 0)
                return;
            Next = header.LastOffset + 1;
            if (!header.IsControl)
            {
                if (header.IsTransactional && header.BaseOffset < end)
                    Open.TryAdd(header.ProducerId, header.BaseOffset);
            }
            else if (ControlBatch.TryRead(batch, out var marker))
            {
                Ended(marker.ProducerId, header.BaseOffset, marker.Type == ControlRecordType.Abort);
            }
        }

        private void Ended(long producerId, Offset marker, bool isAborted)
        {
            var wasOpen = Open.Remove(producerId, out var first);

            // An abort marker whose records precede the range is listed too: librdkafka expects an entry for each
            // marker.
            if (isAborted && (wasOpen || marker < end))
                Found.Add(new AbortedTransaction(producerId, wasOpen ? first : marker, marker));
            if (wasOpen && marker >= end)
                scan.CacheOutcome(producerId, new Outcome(first, marker, isAborted));
        }

        private void SkipTo(Offset offset)
        {
            if (Open.Count > 0)
                Loss = scan.FindLoss(Next, offset);
            Next = Offset.Max(Next, offset);
        }

        private void ApplyCachedOutcomes()
        {
            foreach (var (producerId, first) in Open)
            {
                if (
                    !scan.CachedOutcomes.TryGetValue(producerId, out var known)
                    || first < known.From
                    || first >= known.End
                )
                    continue;

                // The cached scan found no marker, but stopped before the current limit. AbortedHistory has since
                // evicted more transactions, possibly including this one, so the cached result cannot be used.
                if (known.IsAborted is null && known.End < limit)
                    continue;
                Open.Remove(producerId);
                if (known.IsAborted == true && known.End < limit)
                    Found.Add(new AbortedTransaction(producerId, first, known.End));
            }
        }
    }
}

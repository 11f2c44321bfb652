using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// The fetch and acknowledgment state of a partition between two seeks. Each seek creates a new instance, so late
/// acknowledgments on the old instance do not affect the new position.
/// </summary>
internal sealed class PartitionFetchState(OwnedPartition partition, long start)
{
    private readonly OffsetTracker _tracker = new();
    private long _processedOffset = start;
    private long _delivered = start;
    private volatile bool _isEnded;
    private volatile bool _isQueueFull;
    private CancellationTokenSource? _ending;
    private PartitionCursor? _deferred;

    internal OwnedPartition Partition => partition;

    /// <summary>
    /// The fetch position. <see cref="Rewind"/> replaces the object, so that the result of an in-flight fetch is
    /// discarded.
    /// </summary>
    internal PartitionCursor Cursor { get; private set; } = partition.NewCursor(start);

    /// <summary>
    /// Tracks the batches that are in transactions. Only the read loop may use this property; other code gets the
    /// object from a batch.
    /// </summary>
    internal BatchClaims Claims => field ??= new BatchClaims(this, ProcessedOffset);

    /// <summary>
    /// With explicit acks, the offset of the undeserializable record at which reading stopped; otherwise null.
    /// </summary>
    internal long? UnreadableOffset { get; set; }

    /// <summary>
    /// True once the consumer has logged that too many of the partition's records are unacknowledged.
    /// </summary>
    internal bool IsStallReported { get; set; }

    /// <summary>
    /// True while some of the partition's records wait for a batch to fill. The cursor is then ahead of what the
    /// application has processed.
    /// </summary>
    internal bool IsCollected { get; set; }

    /// <summary>True while fetching waits for a metadata refresh.</summary>
    internal bool IsBlocked { get; set; }

    /// <summary>True while the record at the fetch position is not due.</summary>
    internal bool IsDeferred => ReferenceEquals(Volatile.Read(ref _deferred), Cursor);

    /// <summary>True when no more of the partition's records may be delivered.</summary>
    internal bool IsEnded => _isEnded;

    /// <summary>The lowest unacknowledged offset, which is the offset to commit.</summary>
    internal long ProcessedOffset => Volatile.Read(ref _processedOffset);

    /// <summary>
    /// The offset after the delivered records, or the first unfinished offset if records finish out of order.
    /// </summary>
    internal long Position =>
        HasUnfinished ? ProcessedOffset : Math.Max(ProcessedOffset, Volatile.Read(ref _delivered));

    /// <summary>True while delivered records still await <see cref="Finish"/>.</summary>
    internal bool HasUnfinished => !_tracker.IsEmpty;

    /// <summary>True while <see cref="TryBegin"/> would fail again, so fetching is pointless.</summary>
    internal bool IsFull => _tracker.IsFull;

    /// <summary>True while fetching pauses, because enough records await the application's record handler.</summary>
    internal bool IsQueueFull
    {
        get => _isQueueFull;
        set => _isQueueFull = value;
    }

    /// <summary>Cancelled when no more records may be delivered, so that retries stop.</summary>
    internal CancellationToken EndToken
    {
        get
        {
            var ending = LazyInitializer.EnsureInitialized(ref _ending, static () => new CancellationTokenSource());
            if (_isEnded)
                _ = ending.CancelAsync();
            return ending.Token;
        }
    }

    internal void End()
    {
        _isEnded = true;

        // The EndToken getter creates the token and then reads _isEnded. This method sets _isEnded and then reads the
        // token, so at least one of the two threads cancels the token.
        Interlocked.MemoryBarrier();
        _ = _ending?.CancelAsync(); // application callbacks must not run on this thread
    }

    /// <summary>Acknowledges all records before an offset.</summary>
    internal void MarkProcessed(long next) => Volatile.Write(ref _processedOffset, next);

    /// <summary>Marks all records before an offset as delivered.</summary>
    internal void MarkDelivered(long next) => Volatile.Write(ref _delivered, next);

    /// <summary>
    /// Acknowledges a record and all earlier records. Ignored unless this instance delivered the record.
    /// </summary>
    internal void MarkProcessedThrough(long offset)
    {
        if (offset >= ProcessedOffset && offset < Volatile.Read(ref _delivered))
            AdvanceProcessed(offset + 1);
    }

    /// <summary>Tracks a delivered record until <see cref="Finish"/> acknowledges it.</summary>
    internal void Begin(long offset) => _tracker.Begin(offset);

    /// <summary>
    /// Like <see cref="Begin"/>, but fails if too many records were delivered since the first unfinished record.
    /// </summary>
    /// <param name="offset">The record's offset.</param>
    /// <param name="onCapacity">Called when there is room again.</param>
    internal bool TryBegin(long offset, Action onCapacity) => _tracker.TryBegin(offset, onCapacity);

    /// <summary>Acknowledges a delivered record, possibly out of order.</summary>
    internal void Finish(long offset)
    {
        if (_tracker.Finish(offset, out var next))
            AdvanceProcessed(next);
    }

    internal void Rewind(long offset)
    {
        Cursor = partition.NewCursor(offset);
        if (offset < _delivered)
            MarkDelivered(offset);
    }

    /// <summary>Rewinds, and stops fetching until the returned action is called or until the next rewind.</summary>
    internal Action Defer(long offset)
    {
        Rewind(offset);
        var cursor = Cursor;
        Volatile.Write(ref _deferred, cursor);
        return () => Interlocked.CompareExchange(ref _deferred, null, cursor);
    }

    /// <summary>
    /// Like <see cref="MarkProcessed"/>, but never lowers the offset, because concurrent callers may arrive out of
    /// order.
    /// </summary>
    private void AdvanceProcessed(long next)
    {
        for (var processed = ProcessedOffset; processed < next; )
        {
            var seen = Interlocked.CompareExchange(ref _processedOffset, next, processed);
            if (seen == processed)
                return;
            processed = seen;
        }
    }
}

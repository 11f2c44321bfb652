using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// A partition read on without a jump. Whoever moves the consumer begins another passage, and what the program still does with records of this one has no
/// say about the new one.
/// </summary>
internal sealed class Passage(OwnedPartition partition, long start)
{
    private const long QueuedBytesMax = 4 << 20;

    private readonly OffsetTracker _tracker = new();
    private long _proven = start;
    private long _delivered = start;
    private volatile bool _isOver;
    private CancellationTokenSource? _ending;

    internal OwnedPartition Partition => partition;

    /// <summary>How far it is fetched. Another object after a <see cref="Rewind"/>, so that a fetch that was under way brings nothing.</summary>
    internal PartitionCursor Cursor { get; private set; } = partition.NewCursor(start);

    /// <summary>Which of its batches are in transactions. Only for who reads; others get it with a batch.</summary>
    internal BatchClaims Claims => field ??= new BatchClaims(this, Proven);

    /// <summary>With explicit acks, the offset of the undeserializable record at which the passage has stopped; otherwise null.</summary>
    internal long? UnreadableOffset { get; set; }

    /// <summary>True once the consumer has logged that too many of its records are unacknowledged.</summary>
    internal bool IsStallReported { get; set; }

    /// <summary>True while some of its records wait for a batch to fill. The cursor is then ahead of what the program has processed.</summary>
    internal bool IsCollected { get; set; }

    /// <summary>True while it waits for better metadata.</summary>
    internal bool IsBlocked { get; set; }

    /// <summary>True when no more of its records may be delivered.</summary>
    internal bool IsOver => _isOver;

    /// <summary>The lowest offset whose record is not proven: what there is to commit.</summary>
    internal long Proven => Volatile.Read(ref _proven);

    /// <summary>The offset behind the delivered records; where records finish in any order, that of the first unfinished one.</summary>
    internal long Position => HasUnfinished ? Proven : Math.Max(Proven, Volatile.Read(ref _delivered));

    /// <summary>True while records are out that <see cref="Finish"/> is to prove.</summary>
    internal bool HasUnfinished => !_tracker.IsEmpty;

    /// <summary>True while <see cref="TryBegin"/> would fail again, so that there is no sense in fetching.</summary>
    internal bool IsFull => _tracker.IsFull;

    /// <summary>Its records that wait for a handler. It is not fetched while this is full.</summary>
    internal QueuedBytes Queued { get; } = new(QueuedBytesMax);

    /// <summary>Cancelled when no more of its records may be delivered: there is no sense in trying one again.</summary>
    internal CancellationToken Ending
    {
        get
        {
            var ending = LazyInitializer.EnsureInitialized(ref _ending, static () => new CancellationTokenSource());
            if (_isOver) _ = ending.CancelAsync();
            return ending.Token;
        }
    }

    internal void End()
    {
        _isOver = true;

        // Who asks for the token makes it, and then looks whether it is over; this is the other way round.
        Interlocked.MemoryBarrier();
        _ = _ending?.CancelAsync(); // its callbacks are the program's, and not for this thread
    }

    /// <summary>All records before an offset are proven.</summary>
    internal void Prove(long next) => Volatile.Write(ref _proven, next);

    /// <summary>The reading loop hands out all records before an offset.</summary>
    internal void Deliver(long next) => Volatile.Write(ref _delivered, next);

    /// <summary>Proves a record and all before it, unless it is not one that this passage has delivered.</summary>
    internal void ProveThrough(long offset)
    {
        if (offset >= Proven && offset < Volatile.Read(ref _delivered)) Raise(offset + 1);
    }

    /// <summary>A record is handed out, to be proven by <see cref="Finish"/>.</summary>
    internal void Begin(long offset) => _tracker.Begin(offset);

    /// <summary>As <see cref="Begin"/>, unless too many records were handed out since the first that is not done.</summary>
    /// <param name="offset">The record's.</param>
    /// <param name="whenRoom">Called when it is worth another try.</param>
    /// <param name="alone">True when one is too many.</param>
    internal bool TryBegin(long offset, Action whenRoom, bool alone = false) => _tracker.TryBegin(offset, whenRoom, alone);

    /// <summary>A record that was handed out is done, maybe before earlier ones.</summary>
    internal void Finish(long offset)
    {
        if (_tracker.Finish(offset, out var next)) Raise(next);
    }

    /// <summary>Fetches again from an offset on.</summary>
    internal void Rewind(long offset)
    {
        Cursor = partition.NewCursor(offset);
        if (offset < _delivered) Deliver(offset);
    }

    /// <summary>As <see cref="Prove"/>, for concurrent callers, which may come in the wrong order.</summary>
    private void Raise(long next)
    {
        for (var proven = Proven; proven < next;)
        {
            var seen = Interlocked.CompareExchange(ref _proven, next, proven);
            if (seen == proven) return;
            proven = seen;
        }
    }
}

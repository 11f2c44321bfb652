using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The flusher's pending operations, oldest first. The pump never modifies the oldest operation while it is in
/// progress. Guarded by the log's lock. Unbounded, because the Raft group limits its pending bytes.
/// </summary>
internal sealed class OperationQueue
{
    private const long AppendBytesMax = 4 << 20;

    private readonly LinkedList<LogOperation> _operations = new();
    private bool _isFirstInFlight;

    public bool IsEmpty => _operations.Count == 0;

    public bool StartsWithAppend => _operations.First?.Value is AppendOperation;

    /// <summary>Bytes of entries not yet handed to the file system.</summary>
    public long PendingBytes { get; private set; }

    /// <summary>The log's last index after all queued operations; null if the queue is empty.</summary>
    public LogIndex? LastIndexAfter => _operations.Last?.Value.LastIndexAfter;

    /// <summary>
    /// The lowest index of any pending truncation or reset. No index at or above it may be acknowledged.
    /// </summary>
    public LogIndex TruncationFloor
    {
        get
        {
            var floor = new LogIndex(long.MaxValue);
            foreach (var operation in _operations)
            {
                if (operation is TruncateOperation truncate)
                    floor = LogIndex.Min(floor, truncate.From);
                else if (operation is ResetOperation)
                    floor = LogIndex.Zero;
            }

            return floor;
        }
    }

    /// <summary>
    /// Returns the queue's priority for the disk reserve. Writes are ordered, so a command also needs space for the
    /// records before it.
    /// </summary>
    /// <param name="ofRecords">The priority of this log's records.</param>
    public ReservePriority FindReservePriority(ReservePriority ofRecords)
    {
        var kinds = _operations
            .OfType<AppendOperation>()
            .SelectMany(static append => append.Entries)
            .Select(static entry => entry.Kind)
            .ToHashSet();
        var mayFreeSpace = kinds.Contains(EntryKind.Command) || _operations.First?.Value is ResetOperation;
        if (mayFreeSpace && !kinds.Contains(EntryKind.Data))
            return ReservePriority.Essential;
        var isRoll = kinds.Count == 0 && _operations.First?.Value is RollOperation;
        return mayFreeSpace || isRoll || kinds.Contains(EntryKind.NoOp) || kinds.Contains(EntryKind.Configuration)
            ? ReservePriority.Command
            : ofRecords;
    }

    public void Append(ReadOnlySpan<LogEntry> entries)
    {
        for (var i = 0; i < entries.Length; i++)
        {
            if (
                _operations.Last?.Value is not AppendOperation append
                || append.Bytes >= AppendBytesMax
                || IsInFlight(append)
            )
                _operations.AddLast(append = new AppendOperation(entries.Length - i));
            append.Add(entries[i]);
            PendingBytes += EntryHeader.Length + entries[i].PayloadLength;
        }
    }

    public void Add(LogOperation operation) => _operations.AddLast(operation);

    /// <summary>Removes queued work that a truncation would undo, except the operation in progress.</summary>
    public void TruncateFrom(LogIndex index)
    {
        while (_operations.Last?.Value is { } last && !IsInFlight(last) && Undo(last, index))
            _operations.RemoveLast();
    }

    /// <summary>Discards all operations except the one in progress.</summary>
    public void Clear()
    {
        while (_operations.Last?.Value is { } last && !IsInFlight(last))
            Discard(last);
    }

    /// <summary>Returns the oldest operation and marks it as in progress.</summary>
    public LogOperation? Take()
    {
        Invariant.Check(!_isFirstInFlight);
        _isFirstInFlight = _operations.First is not null;
        return _operations.First?.Value;
    }

    /// <summary>Removes the operation in progress, which has completed.</summary>
    public void Complete()
    {
        Invariant.Check(_isFirstInFlight);
        _isFirstInFlight = false;
        Invariant.Check(_operations.First is { Value: not AppendOperation { Count: > 0 } });
        _operations.RemoveFirst();
    }

    /// <summary>Returns the incomplete operation in progress to the front of the queue.</summary>
    public void PutBack()
    {
        _isFirstInFlight = false;
        if (_operations.First?.Value is not AppendOperation append)
            return;

        // Drop entries that were truncated in the meantime, so that they take no space on a full disk.
        var before = append.Bytes;
        append.RemoveFrom(TruncationFloor);
        PendingBytes -= before - append.Bytes;
        if (append.Count == 0)
            _operations.RemoveFirst();
    }

    /// <summary>Removes the written entries from the append in progress.</summary>
    public void Written(AppendOperation append, int count)
    {
        var before = append.Bytes;
        append.RemoveFirst(count);
        PendingBytes -= before - append.Bytes;
    }

    private bool IsInFlight(LogOperation operation) =>
        _isFirstInFlight && ReferenceEquals(_operations.First!.Value, operation);

    /// <summary>
    /// Applies a truncation to <paramref name="operation"/>. Returns true if nothing of the operation remains.
    /// </summary>
    private bool Undo(LogOperation operation, LogIndex index)
    {
        switch (operation)
        {
            case AppendOperation append:
                var before = append.Bytes;
                append.RemoveFrom(index);
                PendingBytes -= before - append.Bytes;
                return append.Count == 0;
            case RollOperation roll:
                return roll.Next.FirstIndex > index;
            case TruncateOperation truncate:
                return truncate.From >= index;
            default:
                return false;
        }
    }

    private void Discard(LogOperation operation)
    {
        if (operation is AppendOperation append)
            PendingBytes -= append.Bytes;
        operation.Discard();
        _operations.RemoveLast();
    }
}

using System.Collections.Concurrent;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// A FIFO queue of appends to one peer whose entries must be read from disk, or are too large for the urgent lane.
/// While a group has an append queued, all its later appends are queued too. Otherwise the later appends would use the
/// urgent lane, arrive before the queued append and be rejected. The group stops using this queue once the peer has
/// received the group's last queued append.
/// </summary>
internal sealed class CatchUpQueue(PeerLink link, TransportContext context, CatchUpReader reader)
{
    private const int RangesMax = 16_384;

    private readonly Lock _gate = new();
    private readonly Queue<CatchUpRange> _ranges = new();
    private readonly Dictionary<RaftGroupId, Group> _groups = [];
    private readonly List<LogEntry> _entries = [];
    private CatchUpRange? _current;
    private int _groupCount;
    private bool _isScheduled;
    private bool _isStopped;

    /// <summary>True while the group's appends must go through this queue.</summary>
    internal bool ContainsGroup(RaftGroupId group)
    {
        if (Volatile.Read(ref _groupCount) == 0)
            return false;
        lock (_gate)
            return _groups.ContainsKey(group);
    }

    /// <summary>Queues a range. Returns false if the queue is full or stopped.</summary>
    internal bool TryAdd(RaftGroupId group, in RaftMessage message, IEntrySource source)
    {
        lock (_gate)
        {
            if (_isStopped || _ranges.Count >= RangesMax)
                return false;
            if (!_groups.TryGetValue(group, out var state))
            {
                _groups.Add(group, state = new Group());
                Volatile.Write(ref _groupCount, _groups.Count);
            }

            state.Pending++;
            _ranges.Enqueue(new CatchUpRange(group, message, source));
        }

        Schedule();
        return true;
    }

    /// <summary>Schedules a disk read if appends are queued and the peer's bulk connection can send more.</summary>
    internal void Schedule()
    {
        lock (_gate)
        {
            if (_isScheduled || _isStopped || (_ranges.Count == 0 && _current is null))
                return;
            if (link.Bulk.RaftConnection is not { } connection || !connection.Sender.HasDataCapacity)
                return;
            _isScheduled = true;
        }

        reader.Add(this);
    }

    /// <summary>Reads and sends one chunk. Blocks; called only on the reader thread.</summary>
    internal void ReadNext()
    {
        if (CurrentOrNext() is { } range)
        {
            var rest = Read(range);
            lock (_gate)
            {
                // If Clear has dropped the range during the read, it no longer counts towards its group.
                if (_current is not null)
                {
                    _current = rest;
                    if (rest is null)
                        Finish(range.Group);
                }
            }
        }

        lock (_gate)
            _isScheduled = false;
        Schedule();
    }

    /// <summary>
    /// Handles a pong, which confirms that the peer has received everything sent before the matching ping.
    /// </summary>
    internal void OnPong(ulong number)
    {
        if (Volatile.Read(ref _groupCount) == 0)
            return;
        lock (_gate)
        {
            foreach (var (group, state) in _groups)
            {
                if (state.Pending == 0 && state.Fence <= number)
                    _groups.Remove(group);
            }

            Volatile.Write(ref _groupCount, _groups.Count);
        }
    }

    /// <summary>Drops all queued ranges after the bulk lane has disconnected.</summary>
    internal void Clear()
    {
        int dropped;
        lock (_gate)
        {
            dropped = _ranges.Count + (_current is null ? 0 : 1);
            _ranges.Clear();
            _current = null;
            _groups.Clear();
            Volatile.Write(ref _groupCount, 0);
        }

        if (dropped > 0)
            link.CountDropped(dropped);
    }

    internal void Stop()
    {
        lock (_gate)
            _isStopped = true;
        Clear();
    }

    private CatchUpRange? CurrentOrNext()
    {
        lock (_gate)
        {
            if (_current is null)
                _ranges.TryDequeue(out _current);
            return _current;
        }
    }

    /// <summary>
    /// Sends one chunk of a range. Returns the remainder, or null if the range is finished or dropped.
    /// </summary>
    private CatchUpRange? Read(CatchUpRange range)
    {
        var message = range.Message;
        if (link.Bulk.RaftConnection is not { } connection)
        {
            link.CountDropped(1);
            return null;
        }

        _entries.Clear();
        var isEmpty = message.LastIndex <= message.PrevIndex;
        if (!isEmpty && !TryReadEntries(range))
            return null;
        var last = isEmpty ? message.LastIndex : _entries[^1].LastIndex;
        var lastTerm = isEmpty ? message.PrevTerm : _entries[^1].Term;
        if (!connection.Sender.TryAppend(range.Group, message with { LastIndex = last }, _entries))
        {
            link.OnDropped();
            return null;
        }

        return last < message.LastIndex
            ? range with
            {
                Message = message with { PrevIndex = last, PrevTerm = lastTerm },
            }
            : null;
    }

    private bool TryReadEntries(CatchUpRange range)
    {
        var message = range.Message;
        try
        {
            if (
                range.Source.TryRead(
                    message.Term,
                    message.PrevIndex + 1,
                    message.LastIndex,
                    context.Options.AppendBytesMax,
                    _entries
                )
                && _entries.Count > 0
            )
                return true;
        }
#pragma warning disable CA1031 // The reader thread serves all groups, so one group's exception must not stop it.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            Log.ReadFailed(context.Logger, link.Node, range.Group, exception);
        }

        EntryCodec.Release([.. _entries]);
        link.CountDropped(1);
        return false;
    }

    private void Finish(RaftGroupId group)
    {
        if (!_groups.TryGetValue(group, out var state) || --state.Pending > 0)
            return;
        if (link.Bulk.RaftConnection is { } connection)
        {
            state.Fence = connection.SendFence();
            return;
        }

        _groups.Remove(group);
        Volatile.Write(ref _groupCount, _groups.Count);
    }

    private sealed class Group
    {
        internal int Pending;
        internal ulong Fence;
    }
}

/// <summary>An append whose entries have yet to be read.</summary>
internal sealed record CatchUpRange(RaftGroupId Group, RaftMessage Message, IEntrySource Source);

/// <summary>Reads entries from disk for lagging peers, on a dedicated thread because the reads may block.</summary>
internal sealed class CatchUpReader : IDisposable
{
    private readonly BlockingCollection<CatchUpQueue> _due = [];
    private readonly Thread _thread;

    internal CatchUpReader()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "raftlog-catch-up" };
        _thread.Start();
    }

    /// <summary>
    /// Schedules the read of one chunk. Each queue is scheduled at most once, so peers are served round-robin.
    /// </summary>
    internal void Add(CatchUpQueue queue)
    {
        try
        {
            _due.Add(queue);
        }
        catch (InvalidOperationException)
        {
            // The transport is being disposed.
        }
    }

    /// <summary>Stops the thread and waits for the scheduled reads.</summary>
    public void Dispose()
    {
        _due.CompleteAdding();
        _thread.Join();
        _due.Dispose();
    }

    private void Run()
    {
        foreach (var queue in _due.GetConsumingEnumerable())
            queue.ReadNext();
    }
}

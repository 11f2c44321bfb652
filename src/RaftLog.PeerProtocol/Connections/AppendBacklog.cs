using System.Runtime.InteropServices;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// The appends that wait for one connection. Each follower's appends stay in order, and the followers share the
/// connection by bytes (self-clocked fair queueing), so a small append overtakes the backlogs of other groups. No
/// append is dropped for lack of room: beyond the memory limit, only its index range is kept. Not thread-safe.
/// </summary>
/// <param name="bytesMax">The limit on the entries that are held. The last append may exceed it.</param>
/// <param name="chunkBytesMax">The approximate limit on the entries of one message.</param>
internal sealed class AppendBacklog(long bytesMax, int chunkBytesMax)
{
    /// <summary>The approximate encoded size of an append without entries.</summary>
    private const int MessageBytes = 64;

    private readonly Dictionary<(RaftGroupId, Guid Replica), Follower> _followers = [];
    private readonly PriorityQueue<Follower, long> _readyByFinishTime = new();
    private readonly Queue<Follower> _unread = new();

    /// <summary>The finish time of the last append that was taken. The clock counts bytes.</summary>
    private long _virtualTime;

    /// <summary>The follower whose chunk is being read, or has been read and not taken. There is one at most.</summary>
    private Follower? _reading;

    internal bool IsEmpty => _followers.Count == 0;

    /// <summary>The size of the entries that are held.</summary>
    internal long Bytes { get; private set; }

    /// <summary>Queues an append. Call within <see cref="IPeerTransport.Send"/>.</summary>
    internal void Add(RaftGroupId group, RaftMessage message, IEntrySource source)
    {
        var key = (group, message.ToReplica);
        if (_followers.TryGetValue(key, out var follower) && !follower.IsContinuedBy(message))
        {
            // The leader has gone back to an earlier index, and sends the waiting entries again.
            Remove(follower);
            follower = null;
        }

        var isNew = follower is null;
        follower ??= _followers[key] = new Follower(group, source);
        follower.Newest = message;
        if (follower.Rest is { } rest && rest.LastIndex > rest.PrevIndex)
        {
            follower.Rest = message with { PrevIndex = rest.PrevIndex, PrevTerm = rest.PrevTerm };
            return;
        }

        follower.Rest = message;
        HoldEntries(follower);
        if (isNew)
            Schedule(follower);
    }

    /// <summary>Takes the append that is due. The caller owns one reference to each payload.</summary>
    internal Append? TryTake()
    {
        while (_readyByFinishTime.TryDequeue(out var follower, out var finishTime))
        {
            if (follower.IsRemoved)
                continue;
            _virtualTime = finishTime;
            if (follower == _reading)
                _reading = null;
            var append = TakeFirst(follower);
            Schedule(follower);
            if (append is not null)
                return append;
        }

        return null;
    }

    /// <summary>Returns the next range to read, unless a chunk has already been read ahead.</summary>
    internal Read? TryBeginRead()
    {
        while (_reading is null && _unread.TryDequeue(out var follower))
        {
            if (follower is { IsRemoved: false, Rest: { } rest })
                return new Read(_reading = follower, rest);
        }

        return null;
    }

    /// <summary>Takes over the first entries of a range. Without entries, the range is dropped.</summary>
    internal void EndRead(Read read, List<LogEntry> entries)
    {
        var follower = read.Follower;
        if (follower.IsRemoved)
        {
            EntryCodec.Release(CollectionsMarshal.AsSpan(entries));
        }
        else if (entries.Count == 0)
        {
            Remove(follower);
        }
        else
        {
            Hold(follower, entries);
            Schedule(follower);
        }
    }

    /// <summary>Drops all appends. Returns the number of followers that had any.</summary>
    internal int Clear()
    {
        var count = _followers.Count;
        foreach (var follower in _followers.Values)
            Remove(follower);
        _readyByFinishTime.Clear();
        _unread.Clear();
        return count;
    }

    /// <summary>Holds entries while they are in the tail cache, which may evict them before they are due.</summary>
    private void HoldEntries(Follower follower)
    {
        // A quarter of the memory is reserved for followers without a backlog.
        while (
            follower.Rest is { } rest
            && rest.LastIndex > rest.PrevIndex
            && Bytes < (follower.Held.Count == 0 ? bytesMax : bytesMax / 4 * 3)
        )
        {
            List<LogEntry> entries = [];
            if (
                !follower.Source.TryReadFromMemory(rest.PrevIndex + 1, rest.LastIndex, chunkBytesMax, entries)
                || entries.Count == 0
            )
                return;
            Hold(follower, entries);
        }
    }

    private void Hold(Follower follower, List<LogEntry> entries)
    {
        // Rest is not null: the entries were read for it, and only their removal from it clears it.
        var (rest, last) = (follower.Rest!.Value, entries[^1]);
        var append = new Append(follower.Group, rest with { LastIndex = last.LastIndex }, entries);
        follower.Held.Enqueue(append);
        Bytes += append.Bytes;
        follower.Rest =
            last.LastIndex < rest.LastIndex ? rest with { PrevIndex = last.LastIndex, PrevTerm = last.Term } : null;
    }

    /// <summary>Returns null if an empty append has meanwhile been replaced with a range that must be read.</summary>
    private Append? TakeFirst(Follower follower)
    {
        if (follower.Held.TryDequeue(out var append))
        {
            Bytes -= append.Bytes;
            return append;
        }

        if (follower.Rest is not { } rest || rest.LastIndex > rest.PrevIndex)
            return null;
        follower.Rest = null;
        return new Append(follower.Group, rest, []);
    }

    private void Schedule(Follower follower)
    {
        if (follower.Held.TryPeek(out var next))
            _readyByFinishTime.Enqueue(follower, _virtualTime + next.Bytes);
        else if (follower.Rest is not { } rest)
            Remove(follower);
        else if (rest.LastIndex > rest.PrevIndex)
            _unread.Enqueue(follower);
        else
            _readyByFinishTime.Enqueue(follower, _virtualTime + MessageBytes);
    }

    private void Remove(Follower follower)
    {
        follower.IsRemoved = true;
        _followers.Remove((follower.Group, follower.Newest.ToReplica));
        if (follower == _reading)
            _reading = null;
        while (follower.Held.TryDequeue(out var append))
        {
            Bytes -= append.Bytes;
            EntryCodec.Release(CollectionsMarshal.AsSpan(append.Entries));
        }
    }

    /// <summary>A message and its entries.</summary>
    internal sealed record Append(RaftGroupId Group, RaftMessage Message, List<LogEntry> Entries)
    {
        internal long Bytes { get; } = MessageBytes + EntryCodec.EstimateBytes(Entries);
    }

    /// <summary>A range whose first entries must be read on a thread that may block.</summary>
    internal sealed record Read(Follower Follower, RaftMessage Range);

    /// <summary>The waiting appends for one replica of one group.</summary>
    internal sealed class Follower(RaftGroupId group, IEntrySource source)
    {
        internal RaftGroupId Group => group;

        internal IEntrySource Source => source;

        internal Queue<Append> Held { get; } = new();

        /// <summary>The appends after <see cref="Held"/>, merged into one range, which may be empty.</summary>
        internal RaftMessage? Rest { get; set; }

        internal RaftMessage Newest { get; set; }

        internal bool IsRemoved { get; set; }

        internal bool IsContinuedBy(in RaftMessage message) =>
            message.Term == Newest.Term && message.PrevIndex == Newest.LastIndex;
    }
}

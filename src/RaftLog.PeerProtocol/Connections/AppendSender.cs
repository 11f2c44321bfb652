using System.Runtime.InteropServices;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Sends the appends of one replication lane as fast as its connection accepts them. TCP alone limits the bytes in
/// flight. The connection's own queue is short, and further appends wait in an <see cref="AppendBacklog"/>.
/// Thread-safe.
/// </summary>
internal sealed class AppendSender(TransportContext context, PeerLink link, OutboundLane lane, long backlogBytesMax)
{
    private readonly Lock _gate = new();
    private readonly AppendBacklog _backlog = new(backlogBytesMax, context.Options.AppendBytesMax);
    private volatile bool _hasBacklog;
    private List<LogEntry>? _spareEntries;

    internal long BacklogBytes
    {
        get
        {
            lock (_gate)
                return _backlog.Bytes;
        }
    }

    /// <summary>Never blocks. The calls for one group must not overlap.</summary>
    internal void Send(RaftGroupId group, in RaftMessage message, IEntrySource source)
    {
        if (lane.RaftConnection is not { Sender: var sender })
        {
            link.CountDropped(1);
            return;
        }

        if (!_hasBacklog && sender.HasDataCapacity && TrySendDirectly(sender, group, message, source))
            return;
        lock (_gate)
        {
            _backlog.Add(group, message, source);
            _hasBacklog = true;
        }

        Drain();
    }

    /// <summary>Fills the connection's queue from the backlog. Drops the backlog if there is no connection.</summary>
    internal void Drain()
    {
        // The batch postpones the write until the lock is released.
        using var batch = SendBatch.Begin();
        lock (_gate)
        {
            if (lane.RaftConnection is { Sender: var sender })
            {
                while (sender.HasDataCapacity && _backlog.TryTake() is { } append)
                    Queue(sender, append.Group, append.Message, append.Entries);
            }
            else if (_backlog.Clear() is > 0 and var dropped)
            {
                link.CountDropped(dropped);
            }

            _hasBacklog = !_backlog.IsEmpty;
            if (_backlog.TryBeginRead() is { } read)
                ScheduleRead(read);
        }
    }

    /// <summary>Returns false if the entries are not in memory, or need several messages.</summary>
    private bool TrySendDirectly(FrameSender sender, RaftGroupId group, in RaftMessage message, IEntrySource source)
    {
        var entries = Interlocked.Exchange(ref _spareEntries, null) ?? [];
        var isWhole =
            message.LastIndex <= message.PrevIndex
            || (
                source.TryReadFromMemory(
                    message.PrevIndex + 1,
                    message.LastIndex,
                    context.Options.AppendBytesMax,
                    entries
                )
                && entries is [.., var last]
                && last.LastIndex == message.LastIndex
            );
        if (isWhole)
            Queue(sender, group, message, entries);
        else
            EntryCodec.Release(CollectionsMarshal.AsSpan(entries));
        entries.Clear();
        Volatile.Write(ref _spareEntries, entries);
        return isWhole;
    }

    private void Queue(FrameSender sender, RaftGroupId group, in RaftMessage message, List<LogEntry> entries)
    {
        if (!sender.TryAppend(group, message, entries))
            link.OnDropped();
    }

    private void ScheduleRead(AppendBacklog.Read read) =>
        context.CatchUpReader.Add(() =>
        {
            var entries = ReadEntries(read.Follower.Group, read.Follower.Source, read.Range);
            if (entries.Count == 0)
                link.CountDropped(1);
            lock (_gate)
                _backlog.EndRead(read, entries);
            Drain();
        });

    /// <summary>Reads one chunk. Returns no entries if they are unavailable. Blocks.</summary>
    private List<LogEntry> ReadEntries(RaftGroupId group, IEntrySource source, RaftMessage range)
    {
        List<LogEntry> entries = [];
        try
        {
            if (
                source.TryRead(
                    range.Term,
                    range.PrevIndex + 1,
                    range.LastIndex,
                    context.Options.AppendBytesMax,
                    entries
                )
            )
                return entries;
        }
#pragma warning disable CA1031 // The reader thread serves all groups, so one group's exception must not stop it.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            Log.ReadFailed(context.Logger, link.Node, group, exception);
        }

        EntryCodec.Release(CollectionsMarshal.AsSpan(entries));
        return [];
    }
}

using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests.Connections;

/// <summary>The order in which the appends of several groups leave a slow connection's backlog.</summary>
public class AppendBacklogTests
{
    private const int ChunkBytes = 1 << 20;

    private readonly PayloadPool _payloads = new();
    private readonly AppendBacklog _backlog = new(bytesMax: 8 << 20, ChunkBytes);

    [Fact]
    public void A_small_append_overtakes_the_backlogs_of_other_groups()
    {
        Add(partition: 1, prev: 0, last: 20, entryBytes: ChunkBytes);
        Add(partition: 2, prev: 0, last: 20, entryBytes: ChunkBytes);
        Add(partition: 3, prev: 0, last: 1, entryBytes: 100);

        Assert.Equal((3, 0, 1), TakeAll()[0]);
    }

    [Fact]
    public void A_steady_flow_of_small_appends_does_not_starve_a_large_one()
    {
        Add(partition: 0, prev: 0, last: 1, entryBytes: ChunkBytes);
        var small = 0;
        do Add(partition: ++small, prev: 0, last: 1, entryBytes: ChunkBytes / 16);
        while (small < 100 && Take()?.Partition != 0);

        Assert.InRange(small, 15, 17);
    }

    [Fact]
    public void Entries_beyond_the_limit_are_read_again_in_order()
    {
        for (var i = 0; i < 30; i++)
            Add(partition: 1, prev: i, last: i + 1, entryBytes: ChunkBytes);

        Assert.InRange(_backlog.Bytes, 6 << 20, 8 << 20);
        Assert.Equal(Enumerable.Range(0, 30).Select(static i => (1, (long)i, i + 1L)), TakeAll());
    }

    [Fact]
    public void Repeated_empty_appends_are_merged()
    {
        Add(partition: 1, prev: 0, last: 1, entryBytes: 100);
        for (var i = 0; i < 1000; i++)
            Add(partition: 1, prev: 1, last: 1, entryBytes: 100);

        Assert.Equal([(1, 0, 1), (1, 1, 1)], TakeAll());
    }

    [Fact]
    public void A_resend_replaces_the_waiting_appends()
    {
        Add(partition: 1, prev: 5, last: 9, entryBytes: ChunkBytes);
        Add(partition: 1, prev: 3, last: 4, entryBytes: ChunkBytes);

        Assert.Equal([(1, 3, 4)], TakeAll());
    }

    [Fact]
    public void A_chunk_that_was_read_for_a_cleared_backlog_is_released()
    {
        var log = new FakeLog(_payloads, 100) { MemoryFrom = long.MaxValue };
        _backlog.Add(Frames.Group, Append(prev: 0, last: 1), log);
        var read = Assert.IsType<AppendBacklog.Read>(_backlog.TryBeginRead());

        Assert.Equal(1, _backlog.Clear());
        Complete(read);

        Assert.Empty(TakeAll());
    }

    private static RaftMessage Append(long prev, long last) =>
        Frames.Message(RaftMessageKind.AppendEntries, term: 1) with
        {
            PrevIndex = new LogIndex(prev),
            LastIndex = new LogIndex(last),
        };

    private void Add(int partition, long prev, long last, int entryBytes) =>
        _backlog.Add(
            Frames.Group with
            {
                Partition = partition,
            },
            Append(prev, last),
            new FakeLog(_payloads, entryBytes)
        );

    private void Complete(AppendBacklog.Read read)
    {
        List<LogEntry> entries = [];
        var range = read.Range;
        Assert.True(
            read.Follower.Source.TryRead(range.Term, range.PrevIndex + 1, range.LastIndex, ChunkBytes, entries)
        );
        _backlog.EndRead(read, entries);
    }

    private (int Partition, long Prev, long Last)? Take()
    {
        if (_backlog.TryBeginRead() is { } read)
            Complete(read);
        if (_backlog.TryTake() is not var (group, message, entries))
            return null;
        Assert.Equal(message.LastIndex.Value - message.PrevIndex.Value, entries.Count);
        entries.ForEach(static entry => entry.Payload?.Release());
        return (group.Partition, message.PrevIndex.Value, message.LastIndex.Value);
    }

    /// <summary>Also checks that every payload has been released.</summary>
    private List<(int Partition, long Prev, long Last)> TakeAll()
    {
        List<(int, long, long)> taken = [];
        while (Take() is { } append)
            taken.Add(append);
        Assert.True(_backlog.IsEmpty);
        Assert.Equal((0, _payloads.AllocatedBytes), (_backlog.Bytes, _payloads.RetainedBytes));
        return taken;
    }
}

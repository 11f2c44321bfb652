using Microsoft.Extensions.Time.Testing;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests;

public sealed class LocalFsyncTimesTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void An_entry_is_timed_by_the_first_fsync_that_covers_it()
    {
        var syncs = new LocalFsyncTimes(_time);
        var first = Sync(syncs, ackable: 2, awaited: 5);
        var second = Sync(syncs, ackable: 4, awaited: 5);
        Sync(syncs, ackable: 4, awaited: 5);

        Assert.Equal(
            [first, first, second, second, null],
            Enumerable.Range(1, 5).Select(index => syncs.TakeUpTo(new LogIndex(index)))
        );
    }

    [Fact]
    public void Nothing_is_kept_of_syncs_that_no_batch_waits_for()
    {
        var syncs = new LocalFsyncTimes(_time);
        Sync(syncs, ackable: 1, awaited: 1);
        Sync(syncs, ackable: 9, awaited: 1);
        Assert.Null(syncs.TakeUpTo(new LogIndex(2)));

        // The log is truncated, and its indexes are reused.
        Sync(syncs, ackable: 12, awaited: 12);
        Sync(syncs, ackable: 10, awaited: null);
        Assert.Null(syncs.TakeUpTo(new LogIndex(11)));
    }

    private long? Sync(LocalFsyncTimes syncs, long ackable, long? awaited)
    {
        _time.Advance(TimeSpan.FromMilliseconds(1));
        syncs.RoundEnded(new LogIndex(ackable), awaited is { } index ? new LogIndex(index) : null);
        return _time.GetTimestamp();
    }
}

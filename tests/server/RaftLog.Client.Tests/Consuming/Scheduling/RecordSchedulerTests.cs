using RaftLog.Client.Consuming.Scheduling;

namespace RaftLog.Client.Tests.Consuming.Scheduling;

public class RecordSchedulerTests
{
    private readonly RecordScheduler _scheduler = new(workers: 2);
    private readonly PartitionQueue _queue = new();

    [Theory]
    [InlineData(RecordScheduler.BacklogMin + 1, 7L)]
    [InlineData(RecordScheduler.BacklogMin, null)]
    public void A_running_record_blocks_only_with_a_backlog_of_its_key(int waiting, long? since)
    {
        Add(waiting + 1, static _ => 1);

        Assert.True(_scheduler.TryStart(now: 7, out var record));
        Assert.Equal(since, _scheduler.BlockedSince());

        _scheduler.Finish(record);
        Assert.Null(_scheduler.BlockedSince());
    }

    [Fact]
    public void Unordered_records_block_once_they_occupy_all_workers()
    {
        Add(20, static _ => null);

        Assert.True(_scheduler.TryStart(now: 1, out _));
        Assert.Null(_scheduler.BlockedSince());
        Assert.True(_scheduler.TryStart(now: 2, out _));
        Assert.Equal(2, _scheduler.BlockedSince());
    }

    [Theory]
    [InlineData(1, 16)]
    [InlineData(2, 17)]
    [InlineData(20, 50)]
    public void Only_frequent_failures_hold_back_a_partition(int failsEvery, int tried)
    {
        Add(1000, static offset => offset);

        Assert.Equal(tried, RunAll(record => record.Offset % failsEvery == 0).Count);
    }

    [Fact]
    public void Records_that_are_never_given_up_hold_back_others_only_until_their_next_attempt()
    {
        Add(100, static offset => offset);
        var failed = RunAll(static record => record.Offset < 16);
        Assert.Equal(100, _queue.Records.Count);

        failed.ForEach(_scheduler.Resume);
        RunAll(static record => record.Offset < 16, isStalled: true);

        Assert.Equal(failed, _queue.Records);
    }

    /// <returns>The records that have failed.</returns>
    private List<ScheduledRecord> RunAll(Func<ScheduledRecord, bool> fails, bool isStalled = false)
    {
        List<ScheduledRecord> failed = [];
        while (_scheduler.TryStart(now: 0, out var record))
        {
            if (fails(record) && _scheduler.TrySuspend(record, isStalled))
                failed.Add(record);
            else
                _scheduler.Finish(record);
        }

        return failed;
    }

    private void Add(int count, Func<int, long?> keyOf)
    {
        for (var offset = 0; offset < count; offset++)
            _scheduler.Add(new ScheduledRecord(_queue, offset, keyOf(offset), bytes: 1));
    }
}

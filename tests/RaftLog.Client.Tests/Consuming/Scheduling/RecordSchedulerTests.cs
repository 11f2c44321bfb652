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

    [Fact]
    public void An_outage_uses_up_the_attempts_of_few_records_and_a_success_ends_it()
    {
        Add(1000, static offset => offset);
        List<ScheduledRecord> failed = [];
        while (_scheduler.TryStart(now: 0, out var record) && _scheduler.TrySuspend(record))
            failed.Add(record);
        Assert.Equal(_scheduler.FailuresMax, failed.Count);

        _scheduler.Resume(failed[0]);
        while (_scheduler.TryStart(now: 0, out var record))
            _scheduler.Finish(record);

        Assert.Equal(failed.Skip(1), _queue.Records);
    }

    private void Add(int count, Func<int, long?> keyOf)
    {
        for (var offset = 0; offset < count; offset++)
            _scheduler.Add(new ScheduledRecord(_queue, offset, keyOf(offset), bytes: 1));
    }
}

using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Shares;
using static RaftLog.Replication.Shares.AcknowledgeType;

namespace RaftLog.Replication.Tests.Shares;

/// <summary>The leader's decisions, and the state that its commands leave on a follower.</summary>
public sealed class SharePartitionTests
{
    private static readonly byte[] Batch = [0];

    private readonly ShareTable _follower = new();
    private readonly SuspectLocks _suspects = new();
    private ShareContext _context = new(new() { HasDeadLetters = true }, 1000, 0, Offset.Zero, 0);
    private List<LogRun> _log = [new(new Offset(10), Batch)];
    private SharePartition _leader;

    public SharePartitionTests() => _leader = new("g", new ShareState(1, Offset.Zero), _context, _suspects);

    [Fact]
    public void A_lock_expires_unless_it_is_renewed()
    {
        Assert.Equal("0-9#1", Acquire());
        Pass(29_999);
        Acknowledge(0, 4, Renew);
        Assert.Equal("", Acquire());

        Pass(1);

        Assert.Equal("5-9#2", Acquire(member: "b"));
        Assert.Equal(ErrorCode.InvalidRecordState, Acknowledge(4, 5, Accept));
        Assert.Equal(10, _leader.Describe().Locked);
    }

    [Fact]
    public void A_new_leader_keeps_outcomes_counts_and_due_times_inside_a_batch()
    {
        Acquire();
        Acknowledge(1, 2, Accept);
        Acknowledge(3, 3, Release);
        Acknowledge(4, 4, Release, delayMs: 500);
        Acknowledge(5, 5, Reject);

        FailOver();

        Assert.Equal("0-0#1 3-3#2 6-9#1", Acquire());
        Assert.Equal(5, Assert.Single(_leader.Archiving).First.Value);
        Pass(500);
        Assert.Equal("", Acquire());
        Pass(1);
        Assert.Equal("4-4#2", Acquire());
    }

    [Fact]
    public void The_last_backoff_repeats_until_the_delivery_limit()
    {
        Configure(s => s with { RetryBackoffMs = [10, 100], DeliveryCountLimit = 4 });
        _log = [new(new Offset(1), Batch)];
        foreach (var delayMs in (int[])[10, 100, 100, 1000])
        {
            Assert.NotEmpty(Acquire());
            Acknowledge(0, 0, Release);
            Pass(delayMs);
            Assert.Empty(Acquire());
            Pass(1);
        }

        Assert.Equal(DeliveryStatus.Exhausted, Assert.Single(_leader.Archiving).Status);
    }

    [Fact]
    public void Last_attempts_after_releases_are_delivered_together()
    {
        Configure(s => s with { DeliveryCountLimit = 2 });
        Acquire(3);
        Acknowledge(0, 2, Release);

        Assert.Equal("0-2#2 3-9#1", Acquire());
    }

    [Fact]
    public void An_isolated_record_is_alone_in_all_partitions_also_after_a_failover()
    {
        var other = new SharePartition("g", new ShareState(1, Offset.Zero), _context, _suspects);
        Crash(3);
        Assert.Equal("0-2#2", Crash(3));
        FailOver();

        Assert.Equal(["0-0#3", "", "", "1-1#3"], [Acquire(), Acquire(), Acquire(from: other), Acquire(member: "b")]);
        Acknowledge(0, 0, Accept);
        Assert.Equal("0-9#1", Acquire(from: other));
    }

    [Theory]
    [InlineData(Suspicion.None, "0-0#2")]
    [InlineData(Suspicion.Suspect, "3-9#1")]
    [InlineData(Suspicion.Isolated, "")]
    public void Suspect_records_on_other_brokers_restrict_a_fetch(Suspicion held, string expected)
    {
        Configure(s => s with { DeliveryCountLimit = 2 });
        Crash(3);

        Assert.Equal(expected, Acquire(heldElsewhere: held));
    }

    [Fact]
    public void A_record_that_crashes_its_workers_reaches_the_limit_and_its_neighbour_keeps_all_attempts()
    {
        _log = [new(new Offset(2), Batch)];
        Assert.Equal(["0-1#1", "0-1#2", "0-0#3", "0-0#4", "0-0#5"], [Crash(), Crash(), Crash(), Crash(), Crash()]);
        Assert.Equal(FailureCause.Disconnected, Assert.Single(_leader.Archiving).Cause);

        foreach (var count in (int[])[3, 3, 3, 4, 5])
        {
            Assert.Equal($"1-1#{count}", Acquire());
            Acknowledge(1, 1, Release);
            FailOver();
        }

        Assert.Equal(2, _leader.Describe().Archiving);
    }

    [Fact]
    public void A_last_attempt_is_lost_only_in_isolation()
    {
        Configure(s => s with { DeliveryCountLimit = 2 });
        Acquire(2);
        Acknowledge(0, 1, Release);
        Assert.Equal("0-1#2", Acquire(2));
        Pass(30_000);

        Assert.Equal("0-0#2", Acquire());
        Pass(30_000);

        Assert.True(Assert.Single(_leader.Archiving) is { Count: 1, Cause: FailureCause.LockExpired });
    }

    [Theory]
    [InlineData(SessionEnd.Closed)]
    [InlineData(SessionEnd.Interrupted)]
    [InlineData(null)]
    public void Untried_records_return_at_once_with_their_attempt(SessionEnd? end)
    {
        Configure(s => s with { RetryBackoffMs = [60_000], DeliveryCountLimit = 2 });
        for (var i = 0; i < AttemptRules.FreeClosesMax; i++)
        {
            Assert.Equal("0-9#1", Acquire());
            if (end is { } sessionEnd)
                _leader.ReleaseAll("a", sessionEnd);
            else
                _leader.Acknowledge("a", [new(Offset.Zero, new Offset(10), Release) { IsUntried = true }]);
        }
    }

    [Fact]
    public void A_record_that_makes_every_worker_close_reaches_the_limit_alone()
    {
        for (var i = 0; i < AttemptRules.FreeClosesMax + 5; i++)
        {
            Acquire();
            _leader.ReleaseAll("a", SessionEnd.Closed);
        }

        Assert.Equal(1, _leader.Describe().Archiving);
        Assert.Equal("1-1#1", Acquire());
    }

    [Theory]
    [InlineData(Reject, FailureCause.Rejected)]
    [InlineData(Release, FailureCause.Released)]
    public void The_cause_and_the_truncated_reason_survive_a_failover(AcknowledgeType type, FailureCause cause)
    {
        Configure(s => s with { DeliveryCountLimit = 1 });
        Acquire();
        _leader.Acknowledge("a", [new(Offset.Zero, new Offset(1), type) { Reason = "x" + new string('é', 999) }]);

        FailOver();

        var failed = Assert.Single(_leader.Archiving);
        Assert.Equal((cause, "x" + new string('é', 255)), (failed.Cause, failed.Reason));
    }

    [Fact]
    public void Scheduled_records_do_not_block_others_until_the_group_has_too_many()
    {
        Configure(s => s with { WaitingMax = 4, InFlightMax = 3 });
        _log =
        [
            new(new Offset(3), Batch, 2000),
            new(new Offset(4), Batch),
            new(new Offset(9), Batch, 9000),
            new(new Offset(10), Batch),
        ];

        Assert.Equal("3-3#1", Acquire());
        Assert.True(_leader.Describe() is { Waiting: 4, IsWaitingFull: true });
        Pass(1000);
        Assert.Equal("0-1#1", Acquire());
    }

    [Theory]
    [InlineData(10, 4)]
    [InlineData(20, 2)]
    public void The_waiting_limit_is_per_group_and_many_groups_divide_it(int groups, int expected)
    {
        _context = _context with { Groups = groups };
        Configure(s => s with { WaitingMax = 4 });
        _log = [new(new Offset(10), Batch, 2000)];

        Acquire();

        Assert.Equal(expected, _leader.Describe().Waiting);
    }

    [Fact]
    public void Offsets_without_records_are_finished_even_after_a_release()
    {
        Acquire();
        Acknowledge(0, 9, Release);
        _log = [new(new Offset(7)), new(new Offset(8), Batch), new(new Offset(12))];

        Assert.Equal("7-7#2", Acquire());
        Assert.Equal(1, _leader.Describe().LagAt(new Offset(12)));
    }

    [Fact]
    public void Retention_finishes_and_counts_all_records_but_the_locked_ones()
    {
        Acquire(4);
        Acknowledge(0, 1, Release, delayMs: 10);
        _context = _context with { LogStartOffset = new Offset(6) };
        Pass(100);

        Assert.Equal(4, _leader.Totals.Trimmed);
        Assert.Equal(ErrorCode.None, Acknowledge(2, 3, Accept));
        Assert.Equal("6-9#1", Acquire());
    }

    [Fact]
    public void A_release_delay_must_end_within_the_retention_of_its_record()
    {
        Configure(s => s with { RecordAgeMsMax = 1000 });
        var batch = new RecordBatchBuilder().Append(400, NullableBytes.Null, NullableBytes.Null).ToArray();
        _log = [new(new Offset(1), batch)];
        Acquire();

        Assert.Equal(ErrorCode.PolicyViolation, Acknowledge(0, 0, Release, delayMs: 401));
        Assert.Equal(ErrorCode.None, Acknowledge(0, 0, Release, delayMs: 400));
    }

    [Fact]
    public void Retention_expires_waiting_and_unread_offsets_and_only_records_need_a_letter()
    {
        Acquire(3);
        Acknowledge(0, 1, Release, delayMs: 500);
        _context = _context with { ExpiredEnd = new Offset(8) };
        Pass(1);

        _leader.SkipLetters(LogRun.GapsIn(_leader.Archiving, [new(new(4), Batch), new(new(6)), new(new(7), Batch)]));
        FailOver();

        Assert.Equal("0-1 3-3 6-7", string.Join(' ', _leader.Archiving.Select(static r => $"{r.First}-{r.End - 1}")));
        Assert.All(_leader.Archiving, static range => Assert.Equal(FailureCause.RetentionExpired, range.Cause));
    }

    [Fact]
    public void Acknowledgement_sizes_are_bounded_and_never_too_low()
    {
        var sizes = new Partitions.CommandSizes();
        for (var i = 0; i < 100_000; i++)
            sizes.Add(new LogIndex(i), new Offset(i), 100);

        Assert.InRange(sizes.SnapshotBytes, 1, 2000);
        for (var i = 0; i < 100_000; i += 999)
            Assert.InRange(sizes.BytesFrom(new LogIndex(i)) - ((100_000 - i) * 100), 0, 500_000);
    }

    [Fact]
    public void A_lost_command_causes_only_a_redelivery()
    {
        Acquire();
        Acknowledge(2, 3, Accept);
        _leader.TakeUpdate();
        Acknowledge(5, 9, Accept);

        FailOver();

        Assert.Equal("0-4#1", Acquire());
    }

    [Fact]
    public void Offsets_beyond_the_end_of_a_restored_log_are_delivered_again()
    {
        Acquire();
        Acknowledge(1, 9, Accept);

        FailOver(logEnd: 6);

        Assert.Equal("0-0#1 6-9#1", Acquire());
    }

    [Fact]
    public void A_command_of_version_1_is_read_without_failure_causes()
    {
        var command = ShareCommand.Read(
            Convert.FromHexString("0301010101" + "0167010202" + "0001010000" + "000100018008")
        );

        Assert.Equal(
            "0302010101" + "0167010202" + "0001010000000000" + "000100018008000000",
            Convert.ToHexString(command.ToBytes())
        );
    }

    [Fact]
    public void The_stored_format_is_fixed_and_every_truncation_is_rejected()
    {
        Acquire();
        Acknowledge(0, 1, Accept);
        Acknowledge(2, 2, Release, delayMs: 23);
        FailOver();

        var bytes = _follower.ToCheckpoint();

        Assert.Equal(
            "0302010101" + "0167010202" + "0001010000000000" + "000100018008020000",
            Convert.ToHexString(bytes)
        );
        Assert.All(Enumerable.Range(0, bytes.Length), length =>
            Assert.Throws<InvalidDataException>(() => ShareCommand.Read(bytes.AsSpan(0, length)))
        );
    }

    private void Configure(Func<ShareSettings, ShareSettings> change) =>
        _leader.Advance(_context = _context with { Settings = change(_context.Settings) });

    private void Pass(long ms) =>
        _leader.Advance(_context = _context with { UnixMs = _context.UnixMs + ms, UptimeMs = _context.UptimeMs + ms });

    private string Crash(int count = 100)
    {
        var acquired = Acquire(count);
        _leader.ReleaseAll("a", SessionEnd.Disconnected);
        return acquired;
    }

    private string Acquire(
        int count = 100,
        string member = "a",
        SharePartition? from = null,
        Suspicion heldElsewhere = Suspicion.None
    )
    {
        var fetch = new Acquisition(member, count, completesBatches: false, isFirstInResponse: true)
        {
            HeldElsewhere = heldElsewhere,
        };
        (from ?? _leader).Acquire(fetch, _log);
        return string.Join(' ', fetch.Ranges.Select(static r => $"{r.First}-{r.End - 1}#{r.DeliveryCount}"));
    }

    private ErrorCode Acknowledge(long first, long last, AcknowledgeType type, long delayMs = -1) =>
        _leader.Acknowledge("a", [new(new Offset(first), new Offset(last + 1), type, delayMs)]).Error;

    private void FailOver(long logEnd = long.MaxValue)
    {
        _follower.Replay(new ShareCommand(IsCheckpoint: false, 1, [_leader.TakeUpdate()]).ToBytes());
        _follower.Replay(_follower.ToCheckpoint());
        _follower.LimitTo(new Offset(logEnd));
        _leader.Close();
        _leader = new("g", _follower.Groups.Single().Value, _context, _suspects);
    }
}

using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Records;
using static RaftLog.Coordination.Tests.Transactions.TransactionHarness;

namespace RaftLog.Coordination.Tests.Transactions;

/// <summary>The transaction coordinator's decisions, step by step.</summary>
public sealed class TransactionMachineTests
{
    private static readonly ProducerIdentity Exhausted = new(7, ProducerIdentity.EpochMax);

    private readonly TransactionHarness _bench = new();

    [Theory]
    [InlineData(false, ErrorCode.ProducerFenced)]
    [InlineData(true, ErrorCode.TransactionAbortable)]
    public void A_transaction_cannot_commit_after_its_partition_has_branched(bool isV2, ErrorCode expected)
    {
        var image = TestTopics.Image(("t", 1));
        var topic = image.TopicsByName["t"];
        var producer = _bench.Begin();
        _bench.Load(term: 2);
        _bench.Machine.Metadata = MetadataReplay.Apply(
            image,
            new BranchesRecord([(topic.GroupOf(0), topic.BranchOf(0).Fork(Guid.AllBitsSet, sharedEnd: 0))])
        );

        Assert.Equal(expected, _bench.End(producer, commits: true, isV2).Error);
        Assert.Equal(ControlRecordType.Abort, _bench.WriteMarkers().Marker.Type);

        var (next, branched) = (_bench.Begin(), _bench.Machine.Metadata);
        _bench.Load(term: 3);
        _bench.Machine.Metadata = branched;
        Assert.Equal(ErrorCode.None, _bench.End(next, commits: true, isV2).Error);
    }

    [Theory]
    [InlineData(1, ControlRecordType.Abort)]
    [InlineData(2, ControlRecordType.Commit)]
    [InlineData(3, ControlRecordType.Abort)]
    public void A_producer_needs_a_new_id_after_the_coordinator_has_lost_records(
        int lostRecords,
        ControlRecordType marker
    )
    {
        var producer = _bench.Begin();
        _bench.End(producer, commits: true, isV2: false);
        _bench.WriteMarkers();
        _bench.Join(producer);

        var elected = new TransactionHarness();
        elected.Log.AddRange(_bench.Log.SkipLast(lostRecords));
        elected.Load(term: 2, BranchAt(elected.Log.Count));
        while (elected.Orders.Count > 0)
            Assert.Equal(marker, elected.WriteMarkers().Marker.Type);

        Assert.Equal(ErrorCode.InvalidProducerIdMapping, elected.End(producer, commits: true, isV2: false).Error);
        var next = elected.Ask(new InitProducer(Id, producer, TimeoutMs) { SpareProducerId = 7 }).Given;
        Assert.Equal(ErrorCode.None, elected.End(elected.Join(next).Given, commits: true, isV2: false).Error);
        Assert.Equal(7, next.Id);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_acknowledged_commit_is_completed_after_a_rollback(bool isV2)
    {
        Assert.Equal(ErrorCode.None, _bench.End(_bench.Begin(), commits: true, isV2).Error);

        _bench.Load(term: 2, BranchAt(long.MaxValue));

        Assert.Equal(ControlRecordType.Commit, _bench.WriteMarkers().Marker.Type);
    }

    [Theory]
    [InlineData(0, 1, ErrorCode.InvalidRequest)]
    [InlineData(16_384, 1, ErrorCode.InvalidRequest)]
    [InlineData(1, 0, ErrorCode.InvalidTransactionTimeout)]
    [InlineData(1, 900_001, ErrorCode.InvalidTransactionTimeout)]
    [InlineData(1, 900_000, ErrorCode.CoordinatorLoadInProgress)]
    public void InitProducerId_requires_a_valid_id_a_valid_timeout_and_an_available_producer_id(
        int idLength,
        int timeoutMs,
        ErrorCode expected
    )
    {
        Assert.Equal(
            expected,
            _bench.Ask(new InitProducer(new string('é', idLength), ProducerIdentity.None, timeoutMs)).Error
        );
        Assert.Empty(_bench.Log);
    }

    [Fact]
    public void Only_adding_a_new_partition_to_the_transaction_writes_a_record()
    {
        var producer = _bench.Begin();
        var records = _bench.Log.Count;

        Assert.Equal(ErrorCode.None, _bench.Join(producer, 0).Error);
        Assert.Equal(ErrorCode.None, _bench.Join(producer, 0, adds: false).Error);
        Assert.Equal(ErrorCode.TransactionAbortable, _bench.Join(producer, 1, adds: false).Error);
        Assert.Equal(ErrorCode.InvalidProducerIdMapping, _bench.Join(producer with { Id = 5 }, 1).Error);
        Assert.Equal(ErrorCode.None, _bench.Join(producer, 1).Error);

        Assert.Equal((records + 1, 2), (_bench.Log.Count, _bench.Stored.Partitions.Count));
    }

    [Theory]
    [InlineData(true, false, ErrorCode.InvalidTxnState)]
    [InlineData(false, false, ErrorCode.InvalidTxnState)]
    [InlineData(true, true, ErrorCode.InvalidTxnState)]
    [InlineData(false, true, ErrorCode.TransactionAbortable)]
    public void A_repeated_end_gets_the_same_response_and_the_opposite_is_rejected(
        bool commits,
        bool isV2,
        ErrorCode opposite
    )
    {
        var producer = _bench.Begin();
        var next = _bench.End(producer, commits, isV2).Given;
        var marker = Assert.Single(_bench.Orders).Marker;
        Assert.Equal((commits, isV2 ? 1 : 0), (marker.Type == ControlRecordType.Commit, (int)marker.ProducerEpoch));

        _bench.Load(term: 2);
        AssertAnswers();
        var inherited = _bench.WriteMarkers();
        AssertAnswers();

        Assert.Equal(
            (marker with { CoordinatorEpoch = 2 }, isV2),
            (inherited.Marker, inherited.Transaction.BumpedEpoch)
        );
        Assert.Empty(_bench.Orders);

        void AssertAnswers() =>
            Assert.Equal(
                (next, opposite),
                (_bench.End(producer, commits, isV2).Given, _bench.End(producer, !commits, isV2).Error)
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_producer_can_abort_a_transaction_that_has_only_waited_for_markers(bool areWritten)
    {
        var producer = _bench.End(_bench.Begin(), commits: true, isV2: false).Given;
        _bench.Join(producer);
        _bench.Pass(TransactionMachine.WaitMsMax);
        if (areWritten)
            _bench.WriteMarkers();

        Assert.Equal(ErrorCode.None, _bench.End(producer, commits: false, isV2: false).Error);

        Assert.True(_bench.Stored.IsCommitted);
        if (!areWritten)
            _bench.WriteMarkers();
        _bench.End(_bench.Join(producer).Given, commits: true, isV2: false);
        Assert.Equal(ErrorCode.InvalidTxnState, _bench.End(producer, commits: false, isV2: false).Error);
    }

    [Fact]
    public void The_next_transaction_waits_a_bounded_time_for_markers_and_verification_does_not_wait()
    {
        var producer = _bench.End(_bench.Begin(), commits: true, isV2: false).Given;

        Assert.Equal(ErrorCode.TransactionAbortable, _bench.Join(producer, 0, adds: false).Error);
        var tired = _bench.Join(producer, 1);
        _bench.Pass(TransactionMachine.WaitMsMax);
        var dismissed = _bench.Join(producer, 2);
        Assert.Same(dismissed, Assert.Single(_bench.Machine.DrainPendingRequests()));
        var served = _bench.Join(producer, 3);
        Assert.Null(served.Answer);
        _bench.WriteMarkers();

        Assert.Equal((ErrorCode.ConcurrentTransactions, ErrorCode.None), (tired.Error, served.Error));
        Assert.Equal(3, Assert.Single(_bench.Stored.Partitions).Partition);
    }

    [Fact]
    public void By_protocol_v2_a_late_request_cannot_touch_the_next_transaction()
    {
        var first = _bench.Begin();
        _bench.Join(_bench.End(first, commits: true, isV2: true).Given);
        _bench.WriteMarkers();
        var ongoing = _bench.Stored;

        RecordedRequest[] late =
        [
            _bench.End(first, commits: true, isV2: true),
            _bench.End(first, commits: false, isV2: true),
            _bench.Join(first, 1),
            _bench.Init(first),
        ];

        Assert.All(late, static asked => Assert.Equal(ErrorCode.ProducerFenced, asked.Error));
        Assert.Same(ongoing, _bench.Stored);
    }

    [Fact]
    public void By_protocol_v2_an_empty_transaction_can_be_aborted_but_not_committed()
    {
        var producer = _bench.Init().Given;

        Assert.Equal(ErrorCode.InvalidTxnState, _bench.End(producer, commits: false, isV2: false).Error);
        Assert.Equal(ErrorCode.InvalidTxnState, _bench.End(producer, commits: true, isV2: true).Error);
        Assert.Equal(1, _bench.End(producer, commits: false, isV2: true).Given.Epoch);
        Assert.Equal(1, _bench.End(producer, commits: false, isV2: true).Given.Epoch);
        Assert.Equal(ErrorCode.ProducerFenced, _bench.Join(producer).Error);
        Assert.Empty(_bench.Orders);
    }

    [Fact]
    public void A_successor_waits_for_the_abort_and_the_one_before_has_no_way_back()
    {
        var zombie = _bench.Begin();

        var successor = _bench.Init();
        Assert.Null(successor.Answer);
        AssertFenced();
        var order = _bench.WriteMarkers();
        AssertFenced();

        Assert.Equal(
            (ControlRecordType.Abort, 1, TransactionEndCause.Fenced),
            (order.Marker.Type, (int)order.Marker.ProducerEpoch, order.Cause)
        );
        Assert.Equal(zombie with { Epoch = 2 }, successor.Given);

        void AssertFenced() =>
            Assert.All(
                [_bench.Init(zombie), _bench.Join(zombie), _bench.End(zombie, commits: false, isV2: true)],
                static asked => Assert.Equal(ErrorCode.ProducerFenced, asked.Error)
            );
    }

    [Fact]
    public void A_retried_epoch_bump_returns_the_same_epoch_until_the_producer_is_fenced()
    {
        var producer = _bench.Begin();

        var asked = _bench.Init(producer);
        Assert.Equal(ControlRecordType.Abort, _bench.WriteMarkers().Marker.Type);
        _bench.Load(term: 2);

        Assert.Equal(producer with { Epoch = 1 }, asked.Given);
        Assert.Equal(asked.Given, _bench.Init(producer).Given);
        _bench.Init();
        Assert.Equal(ErrorCode.ProducerFenced, _bench.Init(asked.Given).Error);
    }

    [Fact]
    public void A_timeout_counts_from_the_first_partition_of_its_own_transaction()
    {
        var producer = _bench.End(_bench.Begin(), commits: true, isV2: true).Given;
        _bench.WriteMarkers();
        _bench.Pass(1000);
        _bench.Join(producer, 0);
        _bench.Pass(TimeoutMs - 1);
        Assert.Equal(ErrorCode.None, _bench.Join(producer, 1).Error);

        _bench.Pass(1);

        Assert.Equal(TransactionEndCause.TimedOut, _bench.WriteMarkers().Cause);
        Assert.Equal(ErrorCode.TransactionAbortable, _bench.End(producer, commits: true, isV2: true).Error);
        Assert.Equal(ErrorCode.None, _bench.Join(_bench.End(producer, commits: false, isV2: true).Given).Error);
    }

    [Theory]
    [InlineData(20_000, 40_000)]
    [InlineData(-86_400_000, TimeoutMs)]
    public void A_new_coordinator_grants_the_remaining_timeout_capped_at_the_full_timeout(long laterMs, long leftMs)
    {
        _bench.Begin();
        _bench.Now = new DecisionTime(_bench.Now.UnixMs + laterMs, 5);
        _bench.Load(term: 2);

        _bench.Pass(leftMs - 1);
        Assert.Empty(_bench.Orders);
        _bench.Pass(1);

        Assert.Equal(TransactionEndCause.TimedOut, Assert.Single(_bench.Orders).Cause);
    }

    [Fact]
    public void Marker_timestamps_of_one_epoch_increase_despite_a_clock_rollback_and_a_reload()
    {
        var producer = _bench.Init().Given;
        var lastMs = 0L;
        for (var i = 0; i < 3; i++)
        {
            _bench.End(_bench.Join(producer).Given, commits: true, isV2: false);

            var timestampMs = _bench.WriteMarkers().Marker.TimestampMs;

            Assert.True(timestampMs > lastMs);
            lastMs = timestampMs;
            _bench.Now = _bench.Now with { UnixMs = _bench.Now.UnixMs - (i * 1000) };
            _bench.Load(term: 1);
        }
    }

    [Theory]
    [InlineData("commit")]
    [InlineData("recover")]
    [InlineData("succeed")]
    [InlineData("time out")]
    public void The_last_epoch_is_followed_by_a_new_producer_id(string how)
    {
        var bench = new TransactionHarness(
            new TransactionRecord(Id, new StoredTransaction { Producer = Exhausted, TimeoutMs = TimeoutMs })
        );
        bench.Join(Exhausted);
        if (how == "time out")
            bench.Pass(TimeoutMs);

        var asked = how == "succeed" ? bench.Init() : AskAsOwner();
        Assert.Equal(ErrorCode.ProducerFenced, bench.Join(Exhausted with { Epoch = short.MaxValue }).Error);
        var marker = bench.WriteMarkers().Marker;
        bench.Load(term: 2);

        Assert.Equal((Exhausted.Id, short.MaxValue), (marker.ProducerId, marker.ProducerEpoch));
        Assert.Equal(new ProducerIdentity(100, 0), asked.Given);
        Assert.Equal(
            how == "succeed" ? TransactionResponse.Rejected(ErrorCode.InvalidProducerIdMapping) : asked.Answer,
            AskAsOwner().Answer
        );
        Assert.Equal(ErrorCode.None, bench.Join(asked.Given).Error);

        RecordedRequest AskAsOwner() =>
            how == "recover" ? bench.Init(Exhausted) : bench.End(Exhausted, commits: how == "commit", isV2: true);
    }

    [Fact]
    public void Unused_ids_expire_in_batches_except_with_pending_markers_or_an_untrusted_clock()
    {
        var settings = _bench.Machine.Settings;
        _bench.End(_bench.Begin(), commits: true, isV2: true);
        for (var i = 0; i < 1500; i++)
            _bench.Ask(new InitProducer($"idle-{i}", ProducerIdentity.None, TimeoutMs) { SpareProducerId = 1000 + i });

        Assert.Equal(1501, CountAfter(settings.IdExpirationMs - 1, isDateTrusted: true));
        Assert.Equal(1501, CountAfter(settings.ExpiryCheckMs, isDateTrusted: false));
        Assert.Equal(501, CountAfter(settings.ExpiryCheckMs, isDateTrusted: true));
        Assert.Equal(1, CountAfter(100, isDateTrusted: true));
        _bench.Load(term: 2);
        Assert.Equal(Id, Assert.Single(_bench.Machine.All).TransactionalId);

        int CountAfter(long ms, bool isDateTrusted)
        {
            _bench.Now = _bench.Now with { IsDateTrusted = isDateTrusted };
            _bench.Pass(ms);
            return _bench.Machine.Count;
        }
    }

    /// <summary>
    /// Random requests from recent producer identities, near epoch exhaustion. The harness verifies each reload, and
    /// that no request gets two responses.
    /// </summary>
    [Fact]
    public void No_request_changes_a_decision_before_its_markers_are_written()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var bench = new TransactionHarness(
                new TransactionRecord(
                    Id,
                    new StoredTransaction { Producer = new(7, ProducerIdentity.EpochMax - 3), TimeoutMs = TimeoutMs }
                )
            );
            List<ProducerIdentity> seen = [];
            for (var step = 2; step < 100; step++)
            {
                var before = bench.Stored;
                seen.AddRange(before.Producer, before.Owner);
                var producer = seen[^random.Next(1, Math.Min(seen.Count, 8) + 1)];
                Action[] moves =
                [
                    () => bench.Init(random.Next(2) == 0 ? producer : null),
                    () => bench.Join(producer, random.Next(3)),
                    () => bench.End(producer, commits: random.Next(2) == 0, isV2: random.Next(2) == 0),
                    () => bench.Pass(random.Next(TimeoutMs)),
                    () => bench.Load(step),
                ];

                moves[random.Next(moves.Length)]();

                if (before.IsCompleting)
                    Assert.Equal(before, bench.Stored with { Partitions = before.Partitions });
                Assert.True(bench.Stored.Partitions.IsSupersetOf(before.Partitions));
                Assert.True(
                    bench.Stored.Producer.Id != before.Producer.Id
                        || bench.Stored.Producer.Epoch >= before.Producer.Epoch
                );
                Assert.Equal(bench.Stored.IsCompleting ? 1 : 0, bench.Orders.Count);
                if (bench.Stored.IsCompleting && random.Next(3) == 0)
                    bench.WriteMarkers();
            }
        }
    }

    private static Branch BranchAt(long sharedEnd) =>
        Branch.First(new Guid(1, 0, 0, new byte[8])).Fork(Guid.AllBitsSet, sharedEnd);
}

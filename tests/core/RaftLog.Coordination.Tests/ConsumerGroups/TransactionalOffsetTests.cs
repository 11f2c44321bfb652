using CsCheck;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>Offsets that producers send to their transactions.</summary>
public sealed class TransactionalOffsetTests
{
    private const long Producer = 7;
    private const long MonthMs = 30 * 86_400_000L;

    private readonly GroupHarness _bench = new();

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 1)]
    public void An_offset_is_unstable_until_its_marker_also_after_a_failover(bool commits, long expected)
    {
        _bench.Commit(1);
        _bench.Commit(10, producerId: Producer);
        _bench.Failover();

        Assert.Equal((-1L, ErrorCode.UnstableOffsetCommit), Stable());
        Assert.Equal(
            ErrorCode.UnstableOffsetCommit,
            _bench.Fetch(null, requireStable: true).Topics[0].Partitions[0].ErrorCode
        );
        Assert.Equal(ErrorCode.None, _bench.FetchOne(partition: 1, requireStable: true).ErrorCode);
        Assert.Equal(1, _bench.FetchOne().CommittedOffset);

        _bench.EndTransaction(Producer, commits);
        Assert.Equal((expected, ErrorCode.None), Stable());
    }

    /// <summary>Two producers, plain commits and deletions on one key, against a list of what was sent.</summary>
    [Fact]
    public void The_last_committed_record_wins_regardless_of_marker_order() =>
        Gen.Select(Gen.Int[0, 6], Gen.Int[1, 2])
            .Array[1, 30]
            .ForAll(static steps =>
            {
                var bench = new GroupHarness();
                List<(long Position, int OpenIn)> sent = [(-1, 0)];
                foreach (var (position, (step, producer)) in steps.Index())
                {
                    switch (step)
                    {
                        case <= 2:
                            bench.Commit(position, producerId: step == 0 ? null : producer);
                            sent.Add((position, step == 0 ? 0 : producer));
                            break;
                        case 3:
                            bench.EndTransaction(producer, commits: true);
                            sent = sent.ConvertAll(row => row.OpenIn == producer ? (row.Position, 0) : row);
                            break;
                        case 4:
                            bench.EndTransaction(producer, commits: false);
                            sent.RemoveAll(row => row.OpenIn == producer);
                            break;
                        case 5:
                            bench.DeleteOffset("t");
                            sent = [(-1, 0)];
                            break;
                        default:
                            bench.Failover();
                            break;
                    }

                    Assert.Equal(
                        sent.FindLast(static row => row.OpenIn == 0).Position,
                        bench.FetchOne().CommittedOffset
                    );
                    Assert.Equal(
                        sent.Exists(static row => row.OpenIn != 0),
                        bench.FetchOne(requireStable: true).ErrorCode == ErrorCode.UnstableOffsetCommit
                    );
                }
            });

    [Fact]
    public void A_classic_group_fences_the_producer_of_a_consumer_that_it_has_left_behind()
    {
        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Commit(1, "of-no-group", 1, producerId: Producer));
        var join = _bench.Join(instanceId: "i");
        _bench.Advance(_bench.Settings.InitialRebalanceDelayMs);
        var member = join.Join.MemberId;

        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Commit(1, member, 0, producerId: Producer));
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(1, "gone", 1, producerId: Producer));
        Assert.Equal(ErrorCode.FencedInstanceId, _bench.Commit(1, "replaced", 1, "i", producerId: Producer));
        Assert.Equal((-1L, ErrorCode.None), Stable());
        Assert.Equal(ErrorCode.None, _bench.Commit(1, member, 1, "i", producerId: Producer));
        Assert.Equal(ErrorCode.None, _bench.Commit(1, producerId: Producer));
    }

    [Theory]
    [InlineData("a", 2, ErrorCode.None)]
    [InlineData("b", 1, ErrorCode.IllegalGeneration)]
    [InlineData("a", 3, ErrorCode.IllegalGeneration)]
    [InlineData("x", 2, ErrorCode.UnknownMemberId)]
    [InlineData("", -1, ErrorCode.None)]
    public void A_consumer_group_fences_by_member_epochs_with_the_errors_that_producers_know(
        string memberId,
        int epoch,
        ErrorCode expected
    )
    {
        _bench.TwoShare();

        Assert.Equal(expected, _bench.Commit(7, memberId, epoch, version: 3, producerId: Producer));
    }

    [Fact]
    public void A_producer_does_not_keep_its_consumer_in_the_group()
    {
        var member = _bench.StableGroup()[0];
        _bench.Advance(9000);

        Assert.Equal(ErrorCode.None, _bench.Commit(1, member, 1, producerId: Producer));
        _bench.Advance(2000);

        Assert.Equal(0, _bench.Live.MembersCount);
    }

    [Fact]
    public void Neither_offset_nor_group_expires_under_an_open_transaction()
    {
        _bench.Commit(1);
        _bench.Commit(2, producerId: Producer);

        _bench.Advance(MonthMs);
        Assert.Equal(1, _bench.FetchOne().CommittedOffset);

        _bench.EndTransaction(Producer, commits: false);
        _bench.Advance(_bench.Settings.RetentionCheckMs);
        Assert.Null(_bench.Machine.Find(GroupHarness.Group));
    }

    [Fact]
    public void A_deleted_group_does_not_come_back_with_the_commit_of_a_transaction()
    {
        _bench.Commit(2, producerId: Producer);

        Assert.Equal(ErrorCode.None, _bench.Delete());
        _bench.EndTransaction(Producer, commits: true);
        _bench.Failover();

        Assert.Null(_bench.Machine.Find(GroupHarness.Group));
        Assert.Equal((-1L, ErrorCode.None), Stable());
    }

    [Fact]
    public void A_deleted_topic_loses_its_pending_offsets_and_a_new_one_of_its_name_does_not()
    {
        _bench.Topics = TestTopics.View(("t", 2));
        _bench.Commit(1);
        _bench.Commit(2, partition: 1, producerId: Producer);
        _bench.Topics = TopicView.Empty.Next(TestTopics.Image([("t", 2, TestTopics.IdOf("t", life: 1), false)]));
        _bench.Commit(3, producerId: Producer);

        _bench.Apply(_bench.Machine.DecideMetadataConfirmed());
        _bench.Advance(_bench.Settings.RetentionCheckMs);
        _bench.EndTransaction(Producer, commits: true);

        Assert.Equal((3L, ErrorCode.None), Stable());
        Assert.Equal(1, _bench.Machine.OffsetsCount);
    }

    private (long Position, ErrorCode Error) Stable()
    {
        var row = _bench.FetchOne(requireStable: true);
        return (row.CommittedOffset, row.ErrorCode);
    }
}

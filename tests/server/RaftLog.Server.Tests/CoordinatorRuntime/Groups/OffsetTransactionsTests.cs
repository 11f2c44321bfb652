using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Groups;

/// <summary>
/// Races between offsets, their verification and markers. The test is the transaction's coordinator; offset 1 is
/// committed before each.
/// </summary>
public sealed class OffsetTransactionsTests : IDisposable
{
    private const long Producer = 7;
    private const long Unstable = -1;

    private readonly ShardHarness _bench = new();
    private readonly Queue<TaskCompletionSource<ErrorCode>> _questions = new();

    public OffsetTransactionsTests()
    {
        _bench.FlushAll();
        SendVerified(1);
        Mark(decision: 1);
        _bench.FlushAll();
    }

    [Fact]
    public async Task A_transaction_is_verified_once_and_its_offsets_keep_their_order()
    {
        List<Commit> commits = [Send(2), Send(3)];
        Reply(ErrorCode.None);
        commits.Add(Send(4));

        Assert.Empty(_questions);
        Assert.All(commits, static commit => Assert.Null(commit.Error));
        await AssertPositionAsync(Unstable);
        Assert.All(commits, static commit => Assert.Equal(ErrorCode.None, commit.Error));
        Mark(decision: 2);
        await AssertPositionAsync(4);
    }

    [Theory]
    [InlineData(MarkerKind.KeepsEpoch, 0)]
    [InlineData(MarkerKind.RaisesEpoch, 1)]
    public async Task A_verification_overtaken_by_the_marker_is_ignored(MarkerKind kind, short epoch)
    {
        var late = Send(2);
        Mark(decision: 2, ControlRecordType.Abort, kind, epoch);
        Reply(ErrorCode.None);
        _bench.FlushAll();
        Reply(ErrorCode.TransactionAbortable);

        Assert.Equal(ErrorCode.TransactionAbortable, late.Error);
        await AssertPositionAsync(1);
    }

    [Fact]
    public async Task Offsets_of_the_next_epoch_are_neither_ended_nor_verified_again_for_the_marker_before_them()
    {
        SendVerified(2);
        var next = Send(3, epoch: 1);
        Mark(decision: 2, kind: MarkerKind.RaisesEpoch, epoch: 1);
        Reply(ErrorCode.None);

        await AssertPositionAsync(Unstable);
        Assert.Equal(ErrorCode.None, next.Error);
        Mark(decision: 3, ControlRecordType.Abort, MarkerKind.RaisesEpoch, epoch: 2);
        await AssertPositionAsync(2);
    }

    [Fact]
    public async Task Neither_a_repeated_marker_nor_one_of_a_former_coordinator_ends_a_transaction()
    {
        SendVerified(2);
        var machine = _bench.Shard.Machine;

        var repeated = Mark(decision: 1);
        var fenced = Mark(decision: 2, coordinatorEpoch: 4);
        _bench.FlushAll();

        Assert.True((await repeated.Outcome).IsDuplicate);
        Assert.Equal(ProduceStatus.CoordinatorFenced, (await fenced.Outcome).Status);
        Assert.Same(machine, _bench.Shard.Machine);
        await AssertPositionAsync(Unstable);
    }

    [Fact]
    public async Task Offsets_that_the_partition_refuses_do_not_stay_pending()
    {
        Mark(decision: 2, ControlRecordType.Abort, MarkerKind.RaisesEpoch, epoch: 1);
        _bench.FlushAll();

        Assert.Equal(ErrorCode.InvalidProducerEpoch, SendVerified(2).Error);
        _bench.Shard.Sweep();
        await AssertPositionAsync(1);
    }

    [Fact]
    public async Task A_closing_shard_redirects_offsets_and_markers_and_ignores_a_late_verification()
    {
        var marker = Mark(decision: 2);
        var commit = Send(2);

        _bench.Reload();
        Reply(ErrorCode.None);

        Assert.Equal(
            (ErrorCode.NotCoordinator, ProduceStatus.NotLeader),
            (commit.Error, (await marker.Outcome).Status)
        );
        await AssertPositionAsync(1);
    }

    /// <summary>
    /// The shard reloads in between, and the partition treats the coordinator's retry as a duplicate.
    /// </summary>
    [Fact]
    public async Task A_marker_that_fails_on_a_full_disk_and_is_committed_later_takes_effect()
    {
        SendVerified(2);
        _bench.FillDisk();
        var failed = Mark(decision: 2);
        _bench.FlushAll();
        Assert.Equal(ProduceStatus.NotLeader, (await failed.Outcome).Status);
        _bench.Shard.Sweep();
        Assert.NotNull(_bench.Shard.Machine);

        await _bench.FreeDiskAsync();
        Mark(decision: 2);

        await AssertPositionAsync(2);
    }

    public void Dispose() => _bench.Dispose();

    private Commit Send(long position, short epoch = 0)
    {
        var commit = new Commit(position, epoch, _questions);
        _bench.Shard.Post(commit);
        return commit;
    }

    private Commit SendVerified(long position)
    {
        var commit = Send(position);
        Reply(ErrorCode.None);
        _bench.FlushAll();
        return commit;
    }

    private void Reply(ErrorCode error) => _questions.Dequeue().SetResult(error);

    private MarkerCall Mark(
        long decision,
        ControlRecordType type = ControlRecordType.Commit,
        MarkerKind kind = MarkerKind.KeepsEpoch,
        short epoch = 0,
        int coordinatorEpoch = 5
    )
    {
        var call = new MarkerCall(
            _bench.Partition,
            new TransactionMarker(type, Producer, epoch, coordinatorEpoch, decision),
            kind
        );
        _bench.Shard.Post(call);
        return call;
    }

    /// <summary>Asserts the offset on the live shard, and on a shard reloaded from the log.</summary>
    private async Task AssertPositionAsync(long expected)
    {
        _bench.FlushAll();
        for (var i = 0; i < 2; i++)
        {
            var call = new FetchCall("g");
            _bench.Shard.Post(call);
            Assert.Equal(expected, (await call.Task).Topics[0].Partitions[0].CommittedOffset);
            _bench.Reload();
        }
    }

    private sealed class Commit(long position, short epoch, Queue<TaskCompletionSource<ErrorCode>> questions)
        : TransactionalCommit("tx", Producer, epoch)
    {
        internal ErrorCode? Error { get; private set; }

        internal override OffsetCommitRequest Offsets =>
            new()
            {
                GroupId = "g",
                Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = position }] }],
            };

        internal override Task<ErrorCode> VerifyAsync(TopicPartition partition)
        {
            var question = new TaskCompletionSource<ErrorCode>();
            questions.Enqueue(question);
            return question.Task;
        }

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideTransactionalCommit(new GroupCaller(this, 3, "", ""), Offsets, now);

        internal override void Respond(object response) =>
            Error ??= ((OffsetCommitResponse)response).Topics[0].Partitions[0].ErrorCode;

        internal override void Fail(ErrorCode error) => Error ??= error;
    }
}

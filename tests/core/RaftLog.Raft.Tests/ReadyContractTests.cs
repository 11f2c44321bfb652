using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;

namespace RaftLog.Raft.Tests;

/// <summary>The contract between the Raft core and its driver.</summary>
public class ReadyContractTests
{
    [Fact]
    public void There_is_no_ready_without_pending_work()
    {
        var cluster = new RaftTestCluster(3);

        Assert.False(cluster[1].Node.TryTakeReady(out _));
        cluster[1].Node.Tick();
        Assert.False(cluster[1].Node.TryTakeReady(out _));
    }

    [Fact]
    public void Trap_33_inputs_between_taking_a_ready_and_advancing_it_are_refused_loudly()
    {
        var node = new RaftTestCluster(1)[1].Node;
        node.Campaign();
        Assert.True(node.TryTakeReady(out var ready));
        var hardState = ready.HardState!.Value;

        Assert.Throws<InvariantBrokenException>(node.Tick);
        Assert.Throws<InvariantBrokenException>(() => node.TryTakeReady(out _));

        // Completions may arrive at any time. Their effects appear in the next Ready.
        node.HardStatePersisted(hardState);
        Assert.True(node.IsLeader);
        node.Advance();
        Assert.True(node.TryTakeReady(out var next));
        Assert.Equal(EntryKind.NoOp, next.Entries[0].Kind);
        node.Advance();
        Assert.Throws<InvariantBrokenException>(node.Advance);
    }

    [Fact]
    public void Contradictory_options_are_rejected_by_name()
    {
        var good = new RaftOptions { SelfId = new NodeId(1) };
        RaftOptions[] bad =
        [
            good with
            {
                ElectionTimeoutTicks = 1,
            },
            good with
            {
                HeartbeatTicks = 12,
            },
            good with
            {
                LeaseMarginTicks = 0,
            },
            good with
            {
                CheckQuorum = false,
            },
            good with
            {
                Priority = 11,
            },
            good with
            {
                MaxInflightMessages = 0,
            },
            good with
            {
                SnapshotChunkBytes = 0,
            },
            good with
            {
                MaxUncommittedBytes = 0,
            },
            good with
            {
                SelfId = NodeId.None,
            },
        ];

        good.Validate();
        Assert.All(bad, options => Assert.Throws<ArgumentException>(options.Validate));
    }
}

using RaftLog.Simulation.Consensus;

namespace RaftLog.Raft.Tests;

/// <summary>
/// In steady state neither a leader nor a follower allocates anything: not per proposal, message, acknowledgement or
/// tick.
/// </summary>
public class AllocationTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(64)]
    public void A_warm_group_allocates_nothing(int batch)
    {
        var group = new CoreGroup();
        for (var i = 0; i < 2000; i++)
            group.ProposeAndComplete(batch);
        for (var i = 0; i < 100; i++)
            group.Tick();

        var completed = 2000;
        var allocated = Allocations.Of(() =>
        {
            for (var i = 0; i < 2000; i++)
                group.ProposeAndComplete(batch);
            for (var i = 0; i < 100; i++)
                group.Tick();
            completed += 2000;
        });

        Assert.Equal(0, allocated);
        Assert.Equal(group.Leader.CommitIndex, group.Follower.CommitIndex);
        Assert.Equal(completed * batch, group.Completed);
    }
}

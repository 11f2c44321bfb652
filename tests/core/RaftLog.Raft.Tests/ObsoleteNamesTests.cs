using RaftLog.Primitives;
using RaftLog.Simulation.Consensus;

namespace RaftLog.Raft.Tests;

[Obsolete("Tests obsolete names")]
public class ObsoleteNamesTests
{
    [Fact]
    public void Dormancy_wakes_a_follower_whose_leader_times_out()
    {
        var (leader, incarnation) = (new NodeId(1), new Guid(1, 0, 0, new byte[8]));
        var tie = new SleepTie(new RaftGroupId(incarnation, 7), new Term(1), new LogIndex(1));
        var dormancy = new Dormancy(new DormancyOptions { LapseTicks = 2, JitterTicks = 0 }, new SeededRandom(1));
        dormancy.Heard(leader, incarnation, default(SleepDigest).With(tie));
        Assert.True(dormancy.FollowerSleeps(leader, incarnation, tie));

        dormancy.Tick();
        Assert.Equal(1, dormancy.SleepingCount);
        dormancy.Tick();

        Assert.Equal([new SleepWake(tie.Group, SleepWakeCause.LeaderLost, 0)], dormancy.TakeWakes());
    }
}

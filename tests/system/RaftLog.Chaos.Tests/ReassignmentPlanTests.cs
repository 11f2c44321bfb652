using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Tests;

public class ReassignmentPlanTests
{
    [Fact]
    public void Every_round_grows_shrinks_moves_and_cancels()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var plans = ReassignmentPlan.Draw(new Random(seed), 12, cancels: true);

            Assert.Equal([-1, 0, 1], plans.Select(p => Math.Sign(p.To.Count - p.From.Count)).Distinct().Order());
            Assert.Equal(4, plans.Count(p => p.IsCancelled));
            Assert.All(plans, p => Assert.False(p.From.ToHashSet().SetEquals(p.To)));
        }
    }

    [Theory]
    [InlineData(false, 3, false, true)]
    [InlineData(true, 2, true, true)]
    [InlineData(true, 3, true, false)]
    public void A_cancelled_reassignment_may_have_completed_only_without_the_broker_that_is_down(
        bool isCancelled,
        int down,
        bool allowsOld,
        bool allowsNew
    )
    {
        var plan = new ReassignmentPlan(0, [1, 2], [1, 3], isCancelled);

        Assert.Equal((allowsOld, allowsNew), (plan.Allows([1, 2], down), plan.Allows([1, 3], down)));
        Assert.False(plan.Allows([1, 2, 3], down));
    }
}

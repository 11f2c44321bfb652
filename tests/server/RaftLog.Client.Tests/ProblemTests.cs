using RaftLog.Protocol;

namespace RaftLog.Client.Tests;

/// <summary>The error reported when several brokers or partitions fail.</summary>
public class ProblemTests
{
    [Fact]
    public void A_failure_of_several_brokers_is_retriable_if_any_one_failure_is()
    {
        var expired = new Problem(
            ErrorCode.NetworkException,
            "a:1",
            "Its certificate is not valid.",
            Remedy: "Renew it."
        );
        var restarting = new Problem(ErrorCode.NetworkException, "b:2", "It refused.");

        Assert.All([Problem.OfBrokers(expired, restarting), Problem.OfBrokers(restarting, expired)], static p =>
        {
            Assert.True(p.IsRetriable);
            Assert.Equal(
                ("b:2", "It refused. Also failed at a:1: Its certificate is not valid. Renew it."),
                (p.Where, p.Detail)
            );
        });
        Assert.False(Problem.OfBrokers(expired, expired).IsRetriable);
    }

    [Fact]
    public void A_permanent_partition_error_takes_precedence_over_a_retriable_one()
    {
        var passing = new Problem(ErrorCode.NotLeaderOrFollower);
        var final = new Problem(ErrorCode.OffsetOutOfRange);

        Assert.Same(final, Problem.OfPartitions(Problem.OfPartitions(passing, final), passing));
        Assert.Same(passing, Problem.OfPartitions(null, passing));
    }
}

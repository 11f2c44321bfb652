using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.FanOut;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class ElectionBurstsTests
{
    [Theory]
    [InlineData(false, "3")]
    [InlineData(true, "at least 3")]
    public void Consecutive_elections_become_one_event_that_names_user_topics_first(bool isTruncated, string count)
    {
        var (controller, later) = (Election(5, null, null), Election(60_000, "orders", 2));

        var merged = ElectionBursts.Merge(
            [
                Election(0, "__consumer_offsets", 0),
                controller,
                Election(10, "orders", 10),
                Election(4000, "orders", 2),
                later,
            ],
            isTruncated
        );

        Assert.Equal(
            [
                controller.Message,
                $"Broker 2 became the leader of {count} partitions: orders-2, orders-10 and __consumer_offsets-0.",
                later.Message,
            ],
            merged.Select(static each => each.Message)
        );
    }

    private static ClusterEvent Election(long time, string? topic, int? partition) =>
        new($"2-0-{time}", time, 2, Severity.Info, BrokerEventKind.Election, $"at {time}", topic, partition, null);
}

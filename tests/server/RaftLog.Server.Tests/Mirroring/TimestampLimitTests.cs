using RaftLog.Coordination.Metadata;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Tests.Mirroring;

public class TimestampLimitTests
{
    private const string Unlimited = "9223372036854775807";

    [Theory]
    [InlineData("60000", null, null, "60000", "60000")] // before Kafka 3.6
    [InlineData("60000", Unlimited, "1000", "60000", "1000")] // Kafka 3.6 to 3.9
    [InlineData(null, Unlimited, "3600000", Unlimited, "3600000")] // Kafka 4
    public void A_mirrored_topic_gets_the_limits_that_its_source_applies(
        string? difference,
        string? before,
        string? after,
        string expectedBefore,
        string expectedAfter
    )
    {
        (string Name, string? Value)[] limits = [("difference", difference), ("before", before), ("after", after)];
        var source =
            from each in limits
            where each.Value is not null
            select new SourceConfig($"message.timestamp.{each.Name}.max.ms", each.Value, IsOverride: true);

        var configs = SourceCluster.WithTimestampLimits([.. source]);

        Assert.Equal(
            [("message.timestamp.after.max.ms", expectedAfter), ("message.timestamp.before.max.ms", expectedBefore)],
            configs.Select(static each => (each.Name, each.Value)).Order()
        );
    }
}

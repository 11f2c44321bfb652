using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Mirroring.Controlling;

namespace RaftLog.Server.Tests.Mirroring;

public class BrokerComparisonTests
{
    [Fact]
    public void Missing_apis_are_those_that_a_client_of_the_source_can_use()
    {
        var missing = BrokerComparison.FindMissingApis(
            [
                Api(ApiKey.Fetch, 0, 18),
                Api(ApiKey.Metadata, 0, 13),
                Api(ApiKey.LeaderAndIsr, 0, 7),
                Api(ApiKey.CreateDelegationToken, 0, 3),
                Api((ApiKey)10_000, 0, 0),
            ],
            [Api(ApiKey.Fetch, 4, 16), Api(ApiKey.Metadata, 0, 12)]
        );

        Assert.Equal(["Fetch before v4", "CreateDelegationToken", "API 10000"], missing);
    }

    [Fact]
    public void Principal_rules_are_named_unless_they_are_the_default() =>
        Assert.Equal(
            ["sasl.kerberos.principal.to.local.rules=RULE:[2:$1-$2],DEFAULT"],
            BrokerComparison.FindPrincipalRules([
                new("sasl.kerberos.principal.to.local.rules", "RULE:[2:$1-$2],DEFAULT"),
                new("ssl.principal.mapping.rules", "DEFAULT"),
                new("message.max.bytes", "5"),
            ])
        );

    [Theory]
    [InlineData("log.retention.hours", "2160", "retention.ms=7776000000")]
    [InlineData("log.retention.hours", "-1", "retention.ms=-1")]
    [InlineData("log.retention.minutes", "10080", null)]
    [InlineData("log.retention.ms", "1000", null)]
    [InlineData("log.cleanup.policy", "compact", "cleanup.policy=compact")]
    [InlineData("log.message.timestamp.type", "LogAppendTime", "message.timestamp.type=LogAppendTime")]
    [InlineData("delete.topic.enable", "false", "delete.topic.enable=false")]
    [InlineData("log.roll.hours", "1", "segment.ms=3600000")]
    [InlineData("log.roll.hours", "720", null)]
    [InlineData("num.partitions", "12", "num.partitions=12")]
    public void A_default_is_named_if_a_later_topic_would_fare_worse_here(string name, string value, string? expected)
    {
        var own = new Dictionary<string, string?>
        {
            ["log.retention.hours"] = "168",
            ["log.roll.hours"] = "168",
            ["log.cleanup.policy"] = "delete",
            ["num.partitions"] = "1",
        };
        var source = new Dictionary<string, string?>(own) { [name] = value };

        var found = BrokerComparison.FindOtherDefaults(source.GetValueOrDefault, own.GetValueOrDefault);

        Assert.Equal(expected, found.SingleOrDefault());
    }

    private static ApiVersionsResponse.ApiVersion Api(ApiKey key, short lowest, short highest) =>
        new()
        {
            ApiKey = (short)key,
            MinVersion = lowest,
            MaxVersion = highest,
        };
}

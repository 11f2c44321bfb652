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

    private static ApiVersionsResponse.ApiVersion Api(ApiKey key, short lowest, short highest) =>
        new()
        {
            ApiKey = (short)key,
            MinVersion = lowest,
            MaxVersion = highest,
        };
}

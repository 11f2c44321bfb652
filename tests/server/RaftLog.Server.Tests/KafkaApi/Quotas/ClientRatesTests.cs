using RaftLog.Coordination.Metadata;
using RaftLog.Server.KafkaApi.Quotas;

namespace RaftLog.Server.Tests.KafkaApi.Quotas;

public sealed class ClientRatesTests
{
    private static readonly QuotaName Alice = new("alice");
    private static readonly QuotaName App = new("app");

    /// <summary>
    /// The eight kinds of quota entity in order of precedence, and the clients that share each quota.
    /// </summary>
    private static readonly (QuotaEntity Entity, string? User, string? ClientId)[] Kinds =
    [
        (new(Alice, App, null), "alice", "app"),
        (new(Alice, QuotaName.Default, null), "alice", "app"),
        (new(Alice, null, null), "alice", null),
        (new(QuotaName.Default, App, null), "alice", "app"),
        (new(QuotaName.Default, QuotaName.Default, null), "alice", "app"),
        (new(QuotaName.Default, null, null), "alice", null),
        (new(null, App, null), null, "app"),
        (new(null, QuotaName.Default, null), null, "app"),
    ];

    [Fact]
    public void The_most_specific_entity_determines_the_quota_and_its_sharing()
    {
        for (var first = 0; first < Kinds.Length; first++)
        {
            var rates = Of([.. Kinds.Skip(first).Select(static (kind, place) => (kind.Entity, 1000.0 + place))]);

            Assert.Equal(new QuotaShare(1000, Kinds[first].User, Kinds[first].ClientId), rates.Find("alice", "app"));
        }
    }

    [Fact]
    public void A_client_that_matches_no_entity_has_no_quota()
    {
        var rates = Of((new(Alice, null, null), 1), (new(null, App, null), 2));

        Assert.Null(rates.Find("bob", "other"));
        Assert.Equal(2, rates.Find("bob", "app")?.Rate);
    }

    [Fact]
    public void A_client_without_an_id_has_the_default_of_client_ids()
    {
        Assert.Equal(new QuotaShare(1, null, ""), Of((new(null, QuotaName.Default, null), 1)).Find("bob", ""));
    }

    private static ClientRates Of(params (QuotaEntity Entity, double Rate)[] rates) =>
        new(rates.Select(static row => KeyValuePair.Create(row.Entity, row.Rate)));
}

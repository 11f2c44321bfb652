using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>Quotas, as <c>kafka-configs --entity-type users|clients|ips</c> sets and shows them.</summary>
public sealed class QuotaApisTests
{
    private const string Bytes = "producer_byte_rate";

    [Fact]
    public async Task A_filter_matches_by_name_by_default_or_by_type_and_strictly_or_not()
    {
        using var bench = new AdminHarness();
        await AlterAsync(
            bench,
            Entry(Bytes, 1, ("user", "alice")),
            Entry(Bytes, 2, ("user", "alice"), ("client-id", "app")),
            Entry(Bytes, 3, ("user", null)),
            Entry(Bytes, 4, ("client-id", "app")),
            Entry("connection_creation_rate", 5, ("ip", "10.1.1.1"))
        );

        Assert.Equal([1, 2, 3, 4, 5], await FindAsync(bench, strict: false));
        Assert.Empty(await FindAsync(bench, strict: true));
        Assert.Equal([1, 2, 3], await FindAsync(bench, strict: false, ("user", 2, null)));
        Assert.Equal([1, 3], await FindAsync(bench, strict: true, ("user", 2, null)));
        Assert.Equal([1, 2], await FindAsync(bench, strict: false, ("user", 0, "alice")));
        Assert.Equal([3], await FindAsync(bench, strict: false, ("user", 1, null)));
        Assert.Equal([2], await FindAsync(bench, strict: true, ("user", 2, null), ("client-id", 0, "app")));
        Assert.Equal([5], await FindAsync(bench, strict: true, ("ip", 2, null)));
    }

    [Theory]
    [InlineData("Invalid empty entity type.", "", 0, "x")]
    [InlineData("Unsupported entity type group", "group", 2, null)]
    [InlineData("Request specified MATCH_TYPE_EXACT, but set match string to null.", "user", 0, null)]
    [InlineData("Request specified MATCH_TYPE_DEFAULT, but also specified a match string.", "user", 1, "x")]
    [InlineData("Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.", "user", 2, "x")]
    [InlineData("Unknown match type 5", "user", 5, null)]
    [InlineData("Entity type ip cannot appear more than once in the filter.", "ip", 2, null)]
    [InlineData(
        "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component.",
        "user",
        2,
        null
    )]
    public async Task An_invalid_filter_gets_Kafkas_error_message(string text, string type, sbyte match, string? name)
    {
        using var bench = new AdminHarness();

        var response = await DescribeAsync(bench, strict: false, ("ip", 1, null), (type, match, name));

        Assert.Equal(text, response.ErrorMessage);
        Assert.Equal(type == "group" ? ErrorCode.UnsupportedVersion : ErrorCode.InvalidRequest, response.ErrorCode);
        Assert.Null(response.Entries);
    }

    [Fact]
    public async Task An_invalid_entity_gets_Kafkas_error_message_and_the_others_get_their_quotas()
    {
        using var bench = new AdminHarness();

        var response = await AlterAsync(
            bench,
            Entry(Bytes, 1),
            Entry(Bytes, 1, ("group", "x")),
            Entry(Bytes, 1, ("user", "")),
            Entry(Bytes, 1, ("user", "a"), ("user", "b")),
            Entry(Bytes, 1, ("user", "a"), ("ip", "::1")),
            Entry("connection_creation_rate", 1, ("ip", "one host")),
            Entry(Bytes, 7, ("user", "alice"))
        );

        Assert.Equal(
            [
                "Invalid empty client quota entity",
                "Unhandled client quota entity type: group",
                "Empty user not supported",
                "Invalid client quota entity, duplicate entity entry user",
                "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId",
                "one host is not a valid IP or resolvable host.",
                null,
            ],
            response.Entries.Select(static row => row.ErrorMessage)
        );
        Assert.Equal([7], await FindAsync(bench, strict: false));
    }

    private static AlterClientQuotasRequest.EntryData Entry(
        string quota,
        double value,
        params (string Type, string? Name)[] entity
    ) =>
        new()
        {
            Entity =
            [
                .. entity.Select(static part => new AlterClientQuotasRequest.EntityData
                {
                    EntityType = part.Type,
                    EntityName = part.Name,
                }),
            ],
            Ops = [new() { Key = quota, Value = value }],
        };

    private static Task<AlterClientQuotasResponse> AlterAsync(
        AdminHarness bench,
        params AlterClientQuotasRequest.EntryData[] entries
    ) => bench.RoundTripAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(new() { Entries = [.. entries] }, 1);

    private static Task<DescribeClientQuotasResponse> DescribeAsync(
        AdminHarness bench,
        bool strict,
        params (string Type, sbyte Match, string? Name)[] components
    ) =>
        bench.RoundTripAsync<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(
            new()
            {
                Strict = strict,
                Components =
                [
                    .. components.Select(static part => new DescribeClientQuotasRequest.ComponentData
                    {
                        EntityType = part.Type,
                        MatchType = part.Match,
                        Match = part.Name,
                    }),
                ],
            },
            1
        );

    /// <summary>Returns the values of the matching quotas. Tests give each entity a distinct value.</summary>
    private static async Task<IEnumerable<double>> FindAsync(
        AdminHarness bench,
        bool strict,
        params (string Type, sbyte Match, string? Name)[] components
    )
    {
        var response = await DescribeAsync(bench, strict, components);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.Entries!.Select(static row => Assert.Single(row.Values).Value).Order(); // no error
    }
}

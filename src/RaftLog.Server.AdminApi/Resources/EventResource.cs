using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>events</c> route, which merges the recent events of all brokers.</summary>
internal static class EventResource
{
    private static readonly ApiParameter Search = Paging.Search with
    {
        Description = "Only events whose message contains this text (case-insensitive).",
    };
    private static readonly ApiParameter Kind = ApiParameter.OneOf<BrokerEventKind>(
        "kind",
        "Only events of this kind. Routine events, such as connections and authentications, are listed only when their kind is selected. Without a kind, a broker's consecutive leader elections are merged into one event."
    );
    private static readonly ApiParameter Level = ApiParameter.OneOf<Severity>("level", "The minimum severity.");

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "events",
                "listEvents",
                "Lists recent events, newest first",
                json.PageClusterEvent,
                ListAsync,
                Search,
                Kind,
                Level,
                Paging.Size,
                Paging.Token
            ),
        ];

    private static async Task<Page<ClusterEvent>> ListAsync(ApiRequest request)
    {
        var query = new EventListQuery(
            request.Text(Search),
            request.EnumValue<BrokerEventKind>(Kind),
            request.EnumValue<Severity>(Level) ?? Severity.Info,
            request.PagingBy("-time")
        );
        var (reports, missing) = await request.GatherAsync(new BrokerReportRequest(Events: query));
        var brokerPages = reports.Select(static report => report.Events).OfType<Page<ClusterEvent>>().ToList();
        return query.Paging.PageOf(
            brokerPages.SelectMany(static brokerPage => brokerPage.Items),
            EventListQuery.SortPositionOf,
            brokerPages.Sum(static brokerPage => brokerPage.Total),
            missing
        );
    }
}

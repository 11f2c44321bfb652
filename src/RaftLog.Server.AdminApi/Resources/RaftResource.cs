using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Status;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the <c>raft</c> route. Each member reports its own state, so leaderless groups are shown too.
/// </summary>
internal static class RaftResource
{
    private static readonly ApiParameter Sort = Paging.SortBy("lag", "term");
    private static readonly ApiParameter UnhealthyOnly = ApiParameter.Flag(
        "troubled",
        "Only partitions that are not healthy."
    );

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "raft",
                "getRaft",
                "Gets Raft terms, leaders and follower lag",
                json.RaftOverview,
                GetAsync,
                Paging.Search,
                UnhealthyOnly,
                Sort,
                Paging.Size,
                Paging.Token
            ),
        ];

    private static async Task<RaftOverview> GetAsync(ApiRequest request)
    {
        // request.Text(Sort) is not null: the Sort parameter has a default.
        var paging = request.PagingBy(request.Text(Sort)!);
        var (search, onlyUnhealthy) = (request.Text(Paging.Search)?.Replace('/', '-'), request.Flag(UnhealthyOnly));
        var cluster = await LiveClusterState.CollectAsync(request, new BrokerReportRequest());
        var partitions = cluster
            .PartitionsOf(request.Image.TopicsByName.Values.Where(topic => request.Caller.CanDescribeTopic(topic.Name)))
            .FindAll(each =>
                (!onlyUnhealthy || each.Condition != PartitionCondition.Healthy)
                && (search is null || Paging.MatchesSearch(search, each.ToString()))
            );
        var total = partitions.Count;
        if (paging.Key != "lag")
            partitions = paging.SelectPageItems(partitions, each =>
                SortPositionOf(paging, each.Topic.Name, each.Partition.Index, each.View.LeaderEpoch, null)
            );

        var query = new BrokerReportRequest(
            Vitals: true,
            Topics: [.. partitions.Select(static each => each.Topic.Id).Distinct()]
        );
        var (reports, missing) = await request.GatherAsync(query);
        missing = [.. cluster.Missing.UnionBy(missing, static gap => gap.Broker)];
        var details = new PartitionDetailBuilder(cluster, reports);
        var page = paging.PageOf(
            partitions.Select(details.Describe),
            each => SortPositionOf(paging, each.Topic, each.Partition, each.Term, each.Lag),
            total,
            missing
        );
        return new RaftOverview(
            MetadataOf(request, cluster.Controller, reports),
            [.. reports.Select(static report => report.Vitals?.Elections).OfType<ElectionCounts>()],
            page.Items,
            total,
            page.NextPageToken,
            missing
        );
    }

    private static Paging.SortPosition SortPositionOf(
        Paging paging,
        string topic,
        int partition,
        int? term,
        long? lag
    ) =>
        new(
            paging.Key switch
            {
                "lag" => lag ?? -1,
                "term" => term ?? -1,
                _ => 0,
            },
            $"{topic} {partition:D10}"
        );

    private static MetadataGroup MetadataOf(ApiRequest request, int? controller, List<BrokerReport> reports)
    {
        var status = request.Services.Quorum.Status;
        var voters = status
            .Configuration.Voters.Concat(status.Configuration.OutgoingVoters)
            .Select(static voter => voter.Node.Value)
            .ToHashSet();
        var end = StatusOf(controller)?.MetadataLastIndex;
        var members = voters
            .Union(status.Configuration.Learners.Select(static learner => learner.Node.Value))
            .Order()
            .Select(broker =>
            {
                var role = voters.Contains(broker) ? MemberRole.Follower : MemberRole.Learner;
                var memberStatus = StatusOf(broker);
                return new MetadataMember(
                    broker,
                    broker == controller ? MemberRole.Leader : role,
                    memberStatus?.MetadataTerm,
                    memberStatus?.MetadataLastIndex,
                    NullableMath.Lag(memberStatus?.MetadataLastIndex, end)
                );
            });
        return new MetadataGroup(controller, status.Term.Value, status.CommitIndex.Value, [.. members]);

        BrokerStatusReport? StatusOf(int? broker) => reports.Find(report => report.Broker == broker)?.Vitals;
    }
}

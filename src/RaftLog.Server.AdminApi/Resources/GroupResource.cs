using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Cluster.Health;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>groups</c> routes.</summary>
internal static class GroupResource
{
    private static readonly ApiParameter Sort = Paging.SortBy("lag", "members");
    private static readonly ApiParameter State = new(
        "state",
        "Only groups in this Kafka group state, such as Stable (case-insensitive)."
    );
    private static readonly ApiParameter Topic = new(
        "topic",
        "Only groups that have committed offsets or assigned partitions in this topic."
    );
    private static readonly ApiParameter Type = new("type", "Only groups of this protocol.")
    {
        AllowedValues = ["classic", "consumer", ShareGroupQueries.Type],
    };

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "groups",
                "listGroups",
                "Lists consumer groups with their lag",
                json.PageGroupSummary,
                ListAsync,
                Paging.Search,
                State,
                Topic,
                Type,
                Sort,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Get(
                "groups/{group}",
                "getGroup",
                "Gets a group's members, offsets and lag",
                json.GroupDetail,
                GetAsync
            ),
            ApiRoute.Post(
                "groups/{group}/offsets",
                "moveOffsets",
                "Resets a group's offsets, or previews the reset",
                json.OffsetMove,
                json.MoveEffect,
                OffsetResetter.ResetAsync
            ),
            ApiRoute.Post(
                "groups/{group}/redrive",
                "redriveDeadLetters",
                "Sends a share group's dead letters back to their topics, or previews that",
                json.RedriveRequest,
                json.RedriveReceipt,
                RedriveResource.RunAsync
            ) with
            {
                IsBulk = true,
            },
        ];

    private static async Task<Page<GroupSummary>> ListAsync(ApiRequest request)
    {
        // request.Text(Sort) is not null: the Sort parameter has a default.
        var query = new GroupListQuery(
            request.Text(Paging.Search),
            request.Text(State),
            request.Text(Topic),
            request.PagingBy(request.Text(Sort)!),
            request.Text(Type)
        );
        var (reports, missing) = await request.GatherAsync(new BrokerReportRequest(Groups: query));
        var brokerPages = reports.Select(static report => report.Groups).OfType<PartialGroupPage>().ToList();
        if (!request.Image.TryGetTopic(TopicNames.ConsumerOffsets, out var offsets))
            missing.AddRange(MetadataLists.StalenessOf(request));
        else if (
            offsets.Partitions.Length - brokerPages.Sum(static brokerPage => brokerPage.Coordinated)
            is > 0
                and var lacking
        )
            missing.Add(
                new Gap(
                    null,
                    $"Groups may be missing: no coordinator responded for {lacking} of the {offsets.Partitions.Length} partitions of {offsets.Name}."
                )
            );

        // During a coordinator change, two brokers may report the same group.
        var groups = brokerPages.SelectMany(static brokerPage => brokerPage.Items).DistinctBy(static group => group.Id);
        var page = query.Paging.PageOf(
            groups,
            query.SortPositionOf,
            brokerPages.Sum(static brokerPage => brokerPage.Total),
            missing
        );
        return await ShareGroupQueries.CompleteAsync(request, page);
    }

    internal static async Task<GroupDetail> GetAsync(ApiRequest request)
    {
        var group = await DescribedGroup.FindAsync(request);
        var members = group.Members.ConvertAll(member =>
            member with
            {
                Assignment = [.. member.Assignment.Where(assigned => request.Caller.CanDescribeTopic(assigned.Topic))],
            }
        );
        var owners = new Dictionary<TopicPartition, string>();
        foreach (var member in members)
        {
            foreach (var (topic, partitions) in member.Assignment)
            {
                foreach (var partition in partitions)
                    owners[new TopicPartition(topic, partition)] = member.Id;
            }
        }

        var positions = group
            .Offsets.Keys.Union(owners.Keys)
            .Union(group.Queues.Keys)
            .OrderBy(static name => name.Topic, StringComparer.Ordinal)
            .ThenBy(static name => name.Partition)
            .Select(name => new ConsumerLag(name, group.PositionIn(name), null))
            .ToList();
        var isQueue = group.Type == ShareGroupQueries.Type;
        var letters = request.Lags.CountDeadLettersAsync(isQueue ? [request.Name] : []);
        var lags = positions.Select(await request.Lags.ReadAsync(positions)).ToList();

        // A share group has no lag in a partition until it has started there. Without a leader, that is unknown.
        var counted = lags.FindAll(lag => !isQueue || lag.Position is not null || lag.Log is null);
        var unknown = lags.Where(static lag => lag.Log is null).Select(static lag => $"{lag.Name}").ToList();
        return new GroupDetail(
            request.Name,
            group.Type,
            group.State,
            group.Coordinator.Value,
            group.Assignor.Length == 0 ? null : group.Assignor,
            counted.Total()?.Exact,
            members,
            lags.ConvertAll(lag => PositionOf(lag, owners.GetValueOrDefault(lag.Name), group)),
            unknown.Count == 0
                ? []
                :
                [
                    new Gap(
                        null,
                        $"No leader reported the end offset of {ReplicaHealthSnapshot.FormatNames(unknown)}."
                    ),
                ],
            counted.Total(),
            counted.OldestAgeMs(),
            lags.RetentionWarning(request.Name) is { } warning ? [warning] : [],
            (await letters).GetValueOrDefault(request.Name)
        );
    }

    private static GroupPosition PositionOf(ConsumerLag lag, string? member, DescribedGroup group) =>
        new(
            lag.Name.Topic,
            lag.Name.Partition,
            lag.Position?.Offset,
            lag.Log?.End,
            lag.Records.Exact,
            member,
            group.Queues.GetValueOrDefault(lag.Name).Records,
            lag.Records,
            lag.AgeMs,
            lag.RetentionUsed
        );
}

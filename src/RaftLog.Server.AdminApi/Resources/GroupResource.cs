using RaftLog.Admin;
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
    private static readonly TimeSpan EndOffsetsTimeout = TimeSpan.FromSeconds(2);
    private static readonly ApiParameter Sort = Paging.SortBy("lag", "members");
    private static readonly ApiParameter State = new(
        "state",
        "Only groups in this Kafka group state, such as Stable (case-insensitive)."
    );
    private static readonly ApiParameter Topic = new(
        "topic",
        "Only groups that have committed offsets for this topic."
    );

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
        ];

    private static async Task<Page<GroupSummary>> ListAsync(ApiRequest request)
    {
        // request.Text(Sort) is not null: the Sort parameter has a default.
        var query = new GroupListQuery(
            request.Text(Paging.Search),
            request.Text(State),
            request.Text(Topic),
            request.PagingBy(request.Text(Sort)!)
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

        var names = group
            .Offsets.Keys.Union(owners.Keys)
            .Union(group.Queues.Keys)
            .OrderBy(static name => name.Topic, StringComparer.Ordinal)
            .ThenBy(static name => name.Partition)
            .ToList();
        using var timeout = new CancellationTokenSource(EndOffsetsTimeout, request.Services.Time);
        var ends = await request.Services.HighWatermarks.FindAsync(names, timeout.Token);
        var positions = names.ConvertAll(name =>
        {
            long? committed = group.Offsets.TryGetValue(name, out var offset) ? offset : null;
            long? end = ends.TryGetValue(name, out var known) ? known : null;
            var queue = group.Queues.GetValueOrDefault(name);
            return new GroupPosition(
                name.Topic,
                name.Partition,
                committed,
                end,
                queue.Lag ?? NullableMath.Lag(committed, end),
                owners.GetValueOrDefault(name),
                queue.Records
            );
        });
        List<string> unknown =
        [
            .. positions
                .Where(static each => each.EndOffset is null)
                .Select(static each => $"{each.Topic}-{each.Partition}"),
        ];

        // A partition's leader stores a share group's start offset, so without a leader the offset is unknown, not
        // absent.
        var started = positions.Where(each =>
            each.CommittedOffset is not null || (group.Type == ShareGroupQueries.Type && each.EndOffset is null)
        );
        return new GroupDetail(
            request.Name,
            group.Type,
            group.State,
            group.Coordinator.Value,
            group.Assignor.Length == 0 ? null : group.Assignor,
            NullableMath.Sum(started.Select(static each => each.Lag)),
            members,
            positions,
            unknown.Count == 0
                ? []
                : [new Gap(null, $"No leader reported the end offset of {ReplicaHealthSnapshot.FormatNames(unknown)}.")]
        );
    }
}

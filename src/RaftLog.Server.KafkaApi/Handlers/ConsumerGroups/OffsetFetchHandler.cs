using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>OffsetFetch (key 9), versions 1-10.</summary>
/// <remarks>
/// v2 adds requests for all topics, and group-level errors; v5 adds leader epochs; v6 is flexible; v7 adds
/// require_stable (KIP-447); v8 adds multiple groups; v9 adds member epochs (KIP-848); v10 adds topic ids. In v1 a
/// group error is set on every partition, because those clients treat an empty response as "no offset" (KP-66).
/// Divergences from Kafka: <c>OffsetFetchForwarder</c> wraps this handler.
/// </remarks>
internal sealed class OffsetFetchHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator coordinator,
    OutdatedOffsets outdated
) : RequestHandler<OffsetFetchRequest, OffsetFetchResponse>
{
    private const short GroupErrorsFromVersion = 2;
    private const short SeveralGroupsFromVersion = 8;
    private const short TopicIdsFromVersion = 10;
    private const long NoOffset = -1;

    protected override void Handle(RequestContext context, OffsetFetchRequest request)
    {
        var requested = GroupsOf(context, request);
        var candidates = new HashSet<TopicPartition>?[requested.Count];
        var fanOut = new GroupFanOut<OffsetFetchResponse.Group>(coordinator, context, requested.Count, rows =>
        {
            if (Array.Exists(candidates, static each => each is not null))
                _ = RaiseAndRespondAsync(context, request, rows, candidates);
            else
                Respond(context, request, rows);
        });
        for (var i = 0; i < requested.Count; i++)
            AddGroup(context, fanOut, i, requested[i], request.RequireStable, candidates);
        fanOut.Start();
    }

    protected override OffsetFetchResponse BuildErrorResponse(
        RequestContext context,
        OffsetFetchRequest request,
        ErrorCode error
    ) => ResponseOf(context, request, [.. GroupsOf(context, request).Select(group => Failed(group, error))]);

    /// <summary>Returns the requested groups. Before v8 there is a single group, in top-level fields.</summary>
    private static List<OffsetFetchRequest.Group> GroupsOf(RequestContext context, OffsetFetchRequest request) =>
        context.Version >= SeveralGroupsFromVersion
            ? request.Groups
            :
            [
                new OffsetFetchRequest.Group
                {
                    GroupId = request.GroupId,
                    Topics = request
                        .Topics?.Select(static topic => new OffsetFetchRequest.TopicsRow
                        {
                            Name = topic.Name,
                            PartitionIndexes = topic.PartitionIndexes,
                        })
                        .ToList(),
                },
            ];

    private static OffsetFetchResponse.Group Failed(OffsetFetchRequest.Group group, ErrorCode error) =>
        new() { GroupId = group.GroupId, ErrorCode = error };

    private static OffsetFetchResponse.TopicsRow FailedTopic(OffsetFetchRequest.TopicsRow topic, ErrorCode error) =>
        new()
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            Partitions =
            [
                .. topic.PartitionIndexes.Select(partition => new OffsetFetchResponse.Partitions
                {
                    PartitionIndex = partition,
                    CommittedOffset = NoOffset,
                    Metadata = "",
                    ErrorCode = error,
                }),
            ],
        };

    private static OffsetFetchResponse ResponseOf(
        RequestContext context,
        OffsetFetchRequest request,
        OffsetFetchResponse.Group[] rows
    )
    {
        if (context.Version >= SeveralGroupsFromVersion)
            return new OffsetFetchResponse { Groups = [.. rows] };
        var group = rows[0];
        var topics = group.Topics;
        if (group.ErrorCode != ErrorCode.None && context.Version < GroupErrorsFromVersion)
        {
            // Topics is not null: the field is not nullable in v1.
            topics = [.. GroupsOf(context, request)[0].Topics!.Select(topic => FailedTopic(topic, group.ErrorCode))];
        }

        return new OffsetFetchResponse
        {
            ErrorCode = context.Version >= GroupErrorsFromVersion ? group.ErrorCode : ErrorCode.None,
            Topics =
            [
                .. topics.Select(topic => new OffsetFetchResponse.Topic
                {
                    Name = topic.Name,
                    Partitions =
                    [
                        .. topic.Partitions.Select(row => new OffsetFetchResponse.Partition
                        {
                            PartitionIndex = row.PartitionIndex,
                            CommittedOffset = row.CommittedOffset,
                            CommittedLeaderEpoch = row.CommittedLeaderEpoch,
                            // kafka-node takes offset 0 without metadata for a missing offset, and skips the records.
                            Metadata = (context.Version, row.CommittedOffset, row.Metadata) is (1, 0, null or "")
                                ? " "
                                : row.Metadata,
                            ErrorCode = row.ErrorCode,
                        }),
                    ],
                }),
            ],
        };
    }

    private static void Respond(RequestContext context, OffsetFetchRequest request, OffsetFetchResponse.Group[] rows)
    {
        foreach (var row in rows)
            context.RecordError(row.ErrorCode);
        context.Respond(ResponseOf(context, request, rows));
    }

    private async Task RaiseAndRespondAsync(
        RequestContext context,
        OffsetFetchRequest request,
        OffsetFetchResponse.Group[] rows,
        HashSet<TopicPartition>?[] candidates
    )
    {
        await Task.WhenAll(rows.Zip(candidates, outdated.RaiseAsync));
        Respond(context, request, rows);
    }

    private void AddGroup(
        RequestContext context,
        GroupFanOut<OffsetFetchResponse.Group> fanOut,
        int index,
        OffsetFetchRequest.Group group,
        bool requireStable,
        HashSet<TopicPartition>?[] candidates
    )
    {
        if (!authorizer.AllowsGroup(context, AclOperation.Describe, group.GroupId))
        {
            fanOut.SetResult(index, Failed(group, ErrorCode.GroupAuthorizationFailed));
            return;
        }

        var image = cluster.Image;
        var rejected = new Dictionary<int, OffsetFetchResponse.TopicsRow>();
        var accepted = new OffsetFetchRequest.Group
        {
            GroupId = group.GroupId,
            MemberId = group.MemberId,
            MemberEpoch = group.MemberEpoch,
            Topics = group.Topics is null ? null : Accepted(context, image, group.Topics, rejected),
        };
        fanOut.AddCall(
            index,
            group.GroupId,
            (machine, caller) =>
            {
                candidates[index] = OutdatedOffsets.Find(machine, accepted);
                return machine.DecideOffsetFetch(caller, accepted, requireStable);
            },
            error => Failed(group, error),
            row => Finish(context, image, group, rejected, row),
            givesPositions: group.Topics is not null
        );
    }

    /// <summary>
    /// Returns the topics to pass to the coordinator, with names resolved. Unknown ids and unauthorized topics go into
    /// <c>rejected</c>.
    /// </summary>
    private List<OffsetFetchRequest.TopicsRow> Accepted(
        RequestContext context,
        MetadataImage image,
        List<OffsetFetchRequest.TopicsRow> requested,
        Dictionary<int, OffsetFetchResponse.TopicsRow> rejected
    )
    {
        var accepted = new List<OffsetFetchRequest.TopicsRow>();
        for (var i = 0; i < requested.Count; i++)
        {
            var name = requested[i].Name;
            if (context.Version >= TopicIdsFromVersion)
            {
                if (!image.TryGetTopic(requested[i].TopicId, out var topic))
                {
                    rejected.Add(i, FailedTopic(requested[i], ErrorCode.UnknownTopicId));
                    continue;
                }

                name = topic.Name;
            }

            if (MayDescribe(context, name))
                accepted.Add(
                    new OffsetFetchRequest.TopicsRow
                    {
                        Name = name,
                        TopicId = requested[i].TopicId,
                        PartitionIndexes = requested[i].PartitionIndexes,
                    }
                );
            else
                rejected.Add(i, FailedTopic(requested[i], ErrorCode.TopicAuthorizationFailed));
        }

        return accepted;
    }

    /// <summary>
    /// Merges the coordinator's results with the local rejections in request order. For an all-topics request, omits
    /// unauthorized topics instead.
    /// </summary>
    private OffsetFetchResponse.Group Finish(
        RequestContext context,
        MetadataImage image,
        OffsetFetchRequest.Group requested,
        Dictionary<int, OffsetFetchResponse.TopicsRow> rejected,
        OffsetFetchResponse.Group decided
    )
    {
        if (decided.ErrorCode != ErrorCode.None)
            return decided;
        if (requested.Topics is null)
        {
            decided.Topics.RemoveAll(topic => !MayDescribe(context, topic.Name, OnDenial.Omit));
            if (context.Version < TopicIdsFromVersion)
                return decided;

            // Omit deleted topics: they have no id, and this version cannot return names.
            foreach (var topic in decided.Topics)
                topic.TopicId = image.TryGetTopic(topic.Name, out var found) ? found.Id : Guid.Empty;
            decided.Topics.RemoveAll(static topic => topic.TopicId == Guid.Empty);
            return decided;
        }

        if (rejected.Count == 0)
            return decided;
        var rest = decided.Topics.GetEnumerator();
        var topics = new List<OffsetFetchResponse.TopicsRow>();
        for (var i = 0; i < requested.Topics.Count; i++)
        {
            if (rejected.TryGetValue(i, out var row))
                topics.Add(row);
            else if (rest.MoveNext())
                topics.Add(rest.Current);
        }

        decided.Topics = topics;
        return decided;
    }

    private bool MayDescribe(RequestContext context, string topic, OnDenial onDenial = OnDenial.Fail) =>
        authorizer.AllowsTopic(context, AclOperation.Describe, topic, onDenial);
}

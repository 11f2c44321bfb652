using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>ListGroups (key 16), versions 0-5.</summary>
/// <remarks>
/// Lists the groups that this broker coordinates; clients query every broker. v3 is flexible; v4 adds filtering by
/// state (KIP-518); v5 adds filtering by type (KIP-848). Filters are case-insensitive. Divergences from Kafka: none.
/// </remarks>
internal sealed class ListGroupsHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : RequestHandler<ListGroupsRequest, ListGroupsResponse>
{
    protected override void Handle(RequestContext context, ListGroupsRequest request)
    {
        var shards = coordinator.LeaderShards.ToList();
        var fanOut = new GroupFanOut<object>(coordinator, context, shards.Count, rows =>
            Respond(context, request, rows)
        );
        for (var i = 0; i < shards.Count; i++)
            fanOut.AddCall(i, shards[i], static (machine, caller) => machine.DecideList(caller), static error => error);
        fanOut.Start();
    }

    protected override ListGroupsResponse BuildErrorResponse(
        RequestContext context,
        ListGroupsRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };

    private static bool Passes(HashSet<string> filter, string value) => filter.Count == 0 || filter.Contains(value);

    private void Respond(RequestContext context, ListGroupsRequest request, object[] rows)
    {
        // Ignore NOT_COORDINATOR: the new leader lists those groups. Any other error, such as a loading shard, would
        // make the list incomplete.
        var response = new ListGroupsResponse();
        if (
            rows.OfType<ErrorCode>().FirstOrDefault(static error => error != ErrorCode.NotCoordinator)
            is var error
                and not ErrorCode.None
        )
        {
            context.RecordError(error);
            response.ErrorCode = error;
            context.Respond(response);
            return;
        }

        var states = request.StatesFilter.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var types = request.TypesFilter.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var mayDescribeAll = authorizer.AllowsCluster(context, AclOperation.Describe, OnDenial.TryAlternative);
        foreach (var group in rows.OfType<List<ListGroupsResponse.ListedGroup>>().SelectMany(static group => group))
        {
            if (!Passes(states, group.GroupState) || !Passes(types, group.GroupType))
                continue;
            if (mayDescribeAll || authorizer.AllowsGroup(context, AclOperation.Describe, group.GroupId, OnDenial.Omit))
                response.Groups.Add(group);
        }

        context.Respond(response);
    }
}

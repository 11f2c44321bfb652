using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>ListGroups (key 16), versions 0-5.</summary>
/// <remarks>
/// Lists the groups that this broker coordinates; clients query every broker. v3 flexible; v4 filter by state (KIP-518); v5 filter by type (KIP-848).
/// Filters are case-insensitive. Divergences from Kafka: none.
/// </remarks>
internal sealed class ListGroupsHandler(IAuthorizer authorizer, GroupCoordinator coordinator)
    : RequestHandler<ListGroupsRequest, ListGroupsResponse>
{
    /// <inheritdoc/>
    protected override void Handle(RequestContext context, ListGroupsRequest request)
    {
        var shards = coordinator.Led.ToList();
        var all = new GroupFanOut<object>(coordinator, context, shards.Count, rows => Answer(context, request, rows));
        for (var i = 0; i < shards.Count; i++) all.Ask(i, shards[i], static (machine, caller) => machine.DecideList(caller), static error => error);
        all.Start();
    }

    /// <inheritdoc/>
    protected override ListGroupsResponse Refuse(RequestContext context, ListGroupsRequest request, ErrorCode error) => new() { ErrorCode = error };

    private static bool Passes(HashSet<string> filter, string value) => filter.Count == 0 || filter.Contains(value);

    private void Answer(RequestContext context, ListGroupsRequest request, object[] rows)
    {
        // Ignore NOT_COORDINATOR: the new leader lists those groups. Any other error, such as a loading shard, would make the list incomplete.
        var response = new ListGroupsResponse();
        if (rows.OfType<ErrorCode>().FirstOrDefault(static error => error != ErrorCode.NotCoordinator) is var error and not ErrorCode.None)
        {
            context.Note(error);
            response.ErrorCode = error;
            context.Respond(response);
            return;
        }

        var states = request.StatesFilter.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var types = request.TypesFilter.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var seesAll = authorizer.AllowsCluster(context, AclOperation.Describe, OnDenial.AskForOther);
        foreach (var group in rows.OfType<List<ListGroupsResponse.ListedGroup>>().SelectMany(static group => group))
        {
            if (!Passes(states, group.GroupState) || !Passes(types, group.GroupType)) continue;
            if (seesAll || authorizer.AllowsGroup(context, AclOperation.Describe, group.GroupId, OnDenial.LeaveOut))
                response.Groups.Add(group);
        }

        context.Respond(response);
    }
}

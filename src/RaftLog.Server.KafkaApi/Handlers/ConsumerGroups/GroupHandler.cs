using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>Base class for handlers of group coordinator requests.</summary>
/// <remarks>
/// A request is posted to the shard's mailbox before the handler returns. Requests pipelined after a waiting join are
/// therefore processed immediately; only their responses wait.
/// </remarks>
internal abstract class GroupHandler<TRequest, TResponse>(GroupCoordinator coordinator)
    : RequestHandler<TRequest, TResponse>
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    /// <summary>Decides a request about one group.</summary>
    protected delegate GroupDecision Decide(
        GroupMachine machine,
        in GroupCaller caller,
        TRequest request,
        in DecisionTime now
    );

    protected GroupCoordinator Groups => coordinator;

    /// <summary>Returns the response's first error, for metrics.</summary>
    protected abstract ErrorCode ErrorOf(TResponse response);

    protected void Deny(RequestContext context, TRequest request, ErrorCode error)
    {
        context.RecordError(error);
        if (BuildErrorResponse(context, request, error) is { } response)
            context.Respond(response);
        else
            context.CloseConnection();
    }

    /// <summary>Submits the request to the group's coordinator and responds with the result.</summary>
    /// <param name="groupId">The group id.</param>
    /// <param name="groupRequest">The request, or the part that the handler has not already rejected.</param>
    /// <param name="decide">The decision to run on the coordinator.</param>
    /// <param name="finish">
    /// Builds the client's response from the coordinator's result, which is null if the coordinator was skipped.
    /// </param>
    /// <param name="isNeeded">False to skip the coordinator because nothing is left to decide.</param>
    /// <param name="appendsNothing">See <see cref="ShardCall.AppendsNothing"/>.</param>
    protected void PostToCoordinator(
        RequestContext context,
        string groupId,
        TRequest groupRequest,
        Decide decide,
        Func<TResponse?, TResponse>? finish = null,
        bool isNeeded = true,
        bool appendsNothing = false
    )
    {
        var call = new Call(this, context, groupRequest, decide, finish, appendsNothing);
        if (isNeeded)
        {
            context.SetPendingWork(call);
            coordinator.Post(groupId, call);
            return;
        }

        Respond(context, finish!(null)); // finish is required when the coordinator is skipped
    }

    /// <summary>Responds, and records the first error for metrics.</summary>
    protected void Respond(RequestContext context, TResponse response)
    {
        context.RecordError(ErrorOf(response));
        context.Respond(response);
    }

    private sealed class Call(
        GroupHandler<TRequest, TResponse> handler,
        RequestContext context,
        TRequest groupRequest,
        Decide decide,
        Func<TResponse?, TResponse>? finish,
        bool appendsNothing
    ) : GroupCall, IPendingWork
    {
        internal override bool AppendsNothing => appendsNothing;

        internal override OffsetCommitRequest? Offsets => groupRequest as OffsetCommitRequest;

        internal override bool NamesMember =>
            groupRequest is JoinGroupRequest or SyncGroupRequest or HeartbeatRequest or OffsetCommitRequest;

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            decide(machine, GroupCallers.Caller(this, context), groupRequest, now);

        internal override void Respond(object response) =>
            handler.Respond(context, finish is null ? (TResponse)response : finish((TResponse)response));

        internal override void Fail(ErrorCode error)
        {
            if (!context.IsCompleted)
                handler.Fail(context, groupRequest, finish, error);
        }

        /// <summary>
        /// A member whose connection broke stays a member until its session ends, because it may be reconnecting.
        /// </summary>
        public void Abandon()
        {
            // Nothing to release: the coordinator's response is discarded.
        }

        /// <summary>The broker is stopping, so the client must find the coordinator again.</summary>
        public void CompleteEarly() => Fail(ErrorCode.NotCoordinator);
    }

    /// <summary>Responds with the coordinator's error, merged with the handler's own results.</summary>
    private void Fail(
        RequestContext context,
        TRequest groupRequest,
        Func<TResponse?, TResponse>? finish,
        ErrorCode error
    )
    {
        context.RecordError(error);
        if (BuildErrorResponse(context, groupRequest, error) is { } response)
            context.Respond(finish is null ? response : finish(response));
        else
            context.CloseConnection();
    }
}
